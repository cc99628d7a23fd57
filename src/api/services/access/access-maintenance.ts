/**
 * A front-end's background work for access control: it applies `bazaar up --access`, saves the market's kind of access
 * (open, shop or private) to a file, and warns of unsafe setups.
 */

import { accessSettings } from "../../../features/access/operation.ts";
import { initialAccess } from "../../../features/access/tables.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { systemErrorCode } from "../../../lib/failure.ts";
import { type AccessKind, accessKinds, type MarketDefaults } from "../../../market/definition/definition.ts";
import type { BackgroundHooks, FeatureSample } from "../../http/feature-api.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { submitCommand } from "../../http/writes/submit-command.ts";
import { AccessCopy } from "./access-copy.ts";
import { AccessGate } from "./gate.ts";

const openMarketAdvice = `Anybody can order without paying. For a real sale use ${quoteCommand("access", "shop")} (docs/build/access.md).`;

export class AccessMaintenance implements BackgroundHooks {
  readonly gate: AccessGate;
  readonly accessCopy: AccessCopy;
  readonly #context: RouteContext;
  /**
   * The file in the data directory that records the market's kind of access (open, shop or private), as this host last
   * saw it.
   */
  readonly #accessFile: string | undefined;
  readonly #isUnencrypted: boolean;
  /** Whether the requested kind of access is only a minimum (`--min-access`), rather than exact (`--access`). */
  readonly #isRequestedAccessAMinimum: boolean;
  #isSubmittingAccess = false;
  #isWritingAccessFile = false;
  #reportedWarnings: readonly string[] = [];

  constructor(context: RouteContext) {
    const { directory, run, isPublic, tls } = context.config;
    const { access: exact, minAccess, trustedProxies } = readSettingValues(accessSettings, context.config);
    // Every market has at least the access `open`, so that minimum needs no command.
    const access = exact ?? (minAccess === "open" ? undefined : minAccess);
    this.#isRequestedAccessAMinimum = exact === undefined;
    this.#context = context;
    this.#isUnencrypted = isPublic === true && tls === undefined && trustedProxies.length === 0;
    this.accessCopy = new AccessCopy(context, initialAccess(context.config.market as MarketDefaults));
    this.gate = new AccessGate(context, this.accessCopy);
    if (access !== undefined)
      this.accessCopy.requestedAccess = { level: accessKinds.indexOf(access), run: run ?? 0 };
    this.#accessFile = directory && `${directory}/access`;
    if (this.#accessFile === undefined) this.accessCopy.savedLevel = 0;
    else void this.#loadAccessLevel(this.#accessFile);
  }

  /** Whether `bazaar up --access` has taken effect, so that the front-end can stop waiting for it. */
  isReady(): boolean {
    return this.accessCopy.requestedAccess === undefined;
  }

  tick(nowMs: number): void {
    const { accessCopy: copy } = this;
    copy.tick(nowMs);
    this.gate.tick(nowMs);
    if (this.#context.replicas.rules === undefined) return;
    if (!this.isReady() && !this.#isSubmittingAccess) void this.#submitRequestedAccess();
    if (copy.savedLevel !== undefined && copy.savedLevel !== copy.level && !this.#isWritingAccessFile)
      void this.#saveAccessLevel(copy.level);
    const warnings = this.status().warnings;
    for (const message of warnings)
      if (!this.#reportedWarnings.includes(message))
        this.#context.emit({ kind: "warning", message, isShared: true });
    this.#reportedWarnings = warnings;
  }

  status(): {
    readonly access: string;
    readonly isUnencrypted: boolean;
    readonly warnsOfOpenMarket: boolean;
    readonly warnings: readonly string[];
  } {
    const { kind } = this.accessCopy;
    const { proxiesSeen: seen } = this.gate;
    const isOpen = kind === "open" && this.accessCopy.isKnown;
    const warnings = [
      isOpen &&
        this.#context.config.isPublic === true &&
        `The market is open, and other machines can reach it. ${openMarketAdvice}`,
      isOpen && seen.proxy && `The market is open, and requests come through a proxy. ${openMarketAdvice}`,
      kind !== "open" &&
        seen.untrustedProxy &&
        "Requests come through a proxy that is not trusted, so all anonymous callers share one rate limit. Give the proxy's address with --trust-proxy.",
      this.accessCopy.hasSuspendedKeys &&
        `Keys are suspended after a restore, so requests that use these API keys are refused. See ${quoteCommand("key", "list")}, and resume or revoke each.`,
    ];
    return {
      access: kind,
      isUnencrypted: this.#isUnencrypted,
      warnsOfOpenMarket: isOpen && (this.#context.config.isPublic === true || seen.proxy),
      warnings: warnings.filter((warning) => warning !== false),
    };
  }

  samples(): readonly FeatureSample[] {
    const refusals = Object.entries(this.gate.refusalCounts).map(([reason, value]) => {
      return { name: "bazaar_access_refusals_total", labels: { reason }, value };
    });
    const kinds = accessKinds.map((kind) => ({
      name: "bazaar_access",
      labels: { kind },
      value: Number(kind === this.accessCopy.kind),
    }));
    return [...refusals, ...kinds];
  }

  /**
   * Submits a command that sets the market's access (open, shop or private) as requested by a flag of `bazaar up`. The
   * market applies this command only once per run of `up`. The front-end learns that it was applied from its own copy
   * of the access settings.
   */
  async #submitRequestedAccess(): Promise<void> {
    const { requestedAccess: requested } = this.accessCopy;
    const access = requested && accessKinds[requested.level];
    if (requested === undefined || access === undefined || this.#context.replicas.leader === undefined)
      return;
    this.#isSubmittingAccess = true;
    const command = { kind: "start-access", access, run: requested.run } as const;
    await submitCommand(
      this.#context,
      this.#isRequestedAccessAMinimum ? { ...command, isMinimum: true } : command,
    );
    this.accessCopy.refreshUntil(
      () => this.accessCopy.requestedAccess === undefined,
      () => {
        this.#isSubmittingAccess = false;
      },
    );
  }

  /** Loads the saved kind of access. A malformed file is treated as the strictest kind. */
  async #loadAccessLevel(file: string): Promise<void> {
    const { readFile } = await import("node:fs/promises");
    const text = await readFile(file, "utf8").catch((error: unknown) =>
      systemErrorCode(error) === "ENOENT" ? "open" : "",
    );
    const level = accessKinds.indexOf(text.trim() as AccessKind);
    this.accessCopy.savedLevel = level === -1 ? accessKinds.length - 1 : level;
  }

  async #saveAccessLevel(level: number): Promise<void> {
    const file = this.#accessFile;
    this.accessCopy.savedLevel = level;
    if (file === undefined) return;
    this.#isWritingAccessFile = true;
    const { rename, rm, writeFile } = await import("node:fs/promises");
    const own = `${file}.${this.#context.config.id}.tmp`;
    try {
      await writeFile(own, `${accessKinds[level] ?? "private"}\n`, { mode: 0o600, flush: true });
      await rename(own, file);
    } catch (error) {
      this.#context.emit({ kind: "warning", message: `cannot write ${file}: ${String(error)}` });
      // Without the file, a sample would keep its rights (sample-market.ts). Removing works on a full disk too.
      await rm(`${this.#context.config.directory}/sample`).catch(() => {});
    }
    this.#isWritingAccessFile = false;
  }
}
