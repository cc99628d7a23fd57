/**
 * A front-end's background work for access control: it applies `bazaar up --access`, saves the market's kind of access
 * (open, shop or private) to a file, and warns of unsafe setups.
 */

import { accessSettings } from "../../../features/access/operation.ts";
import type { AccessKind } from "../../../features/access/tables.ts";
import { accessKinds } from "../../../features/access/tables.ts";
import { settingsOf } from "../../../lib/command-line/setting.ts";
import { systemCode } from "../../../lib/failure.ts";
import { accessSince, correctionsSince } from "../../../market/versions.ts";
import type { BackgroundHooks, FeatureSample } from "../../http/feature-api.ts";
import { hasRules } from "../../http/request/has-rules.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { submitCommand } from "../../http/writes/submit-command.ts";
import { AccessCopy } from "./access-copy.ts";
import { AccessGate } from "./gate.ts";

const openAdvice =
  "Anybody can order without paying. For a real sale use `bazaar access shop` (docs/access.md).";

export class Gatekeeper implements BackgroundHooks {
  readonly gate: AccessGate;
  readonly copy: AccessCopy;
  readonly #context: RouteContext;
  /** The file in the data directory that records the kind of access that this host last saw. */
  readonly #file: string | undefined;
  readonly #isUnencrypted: boolean;
  /** Whether the requested kind of access is only a minimum (`--min-access`), rather than exact (`--access`). */
  readonly #isMinimum: boolean;
  #isApplying = false;
  #isWriting = false;
  #reported: readonly string[] = [];

  constructor(context: RouteContext) {
    const { directory, run, isPublic, tls } = context.config;
    const { access: exact, minAccess, trustedProxies } = settingsOf(accessSettings, context.config);
    const access = exact ?? minAccess;
    this.#isMinimum = exact === undefined;
    this.#context = context;
    this.#isUnencrypted = isPublic === true && tls === undefined && trustedProxies.length === 0;
    this.copy = new AccessCopy(context);
    this.gate = new AccessGate(context, this.copy);
    if (access !== undefined) this.copy.requested = { level: accessKinds.indexOf(access), run: run ?? 0 };
    this.#file = directory && `${directory}/access`;
    if (this.#file === undefined) this.copy.remembered = 0;
    else void this.#recall(this.#file);
  }

  /** Whether `bazaar up --access` has taken effect, or the market's rules version is too old to apply it. */
  isReady(): boolean {
    return this.copy.requested === undefined || this.#lacksRules;
  }

  get #lacksRules(): boolean {
    const needed = this.#isMinimum ? correctionsSince : accessSince;
    const { rules } = this.#context.replicas;
    // While the rules version is unknown, the front-end must keep waiting for `--access` to take effect.
    return rules !== undefined && !hasRules(rules, needed);
  }

  tick(nowMs: number): void {
    const { copy } = this;
    copy.tick(nowMs);
    this.gate.tick(nowMs);
    if (this.#context.replicas.rules === undefined) return;
    if (!this.isReady() && !this.#isApplying) void this.#apply();
    if (copy.remembered !== undefined && copy.remembered !== copy.level && !this.#isWriting)
      void this.#remember(copy.level);
    const warnings = this.status().warnings;
    for (const message of warnings)
      if (!this.#reported.includes(message)) this.#context.emit({ kind: "warning", message, isShared: true });
    this.#reported = warnings;
  }

  status(): {
    readonly access: string;
    readonly isUnencrypted: boolean;
    readonly warnings: readonly string[];
  } {
    const { kind, requested } = this.copy;
    const { seen } = this.gate;
    const isOpen = kind === "open" && this.copy.isKnown;
    const warnings = [
      isOpen &&
        this.#context.config.isPublic === true &&
        `The market is open, and other machines can reach it. ${openAdvice}`,
      isOpen && seen.proxy && `The market is open, and requests come through a proxy. ${openAdvice}`,
      kind !== "open" &&
        seen.untrustedProxy &&
        "Requests come through a proxy that is not trusted, so all anonymous callers share one rate limit. Give the proxy's address with --trust-proxy.",
      kind !== "open" &&
        requested !== undefined &&
        requested.level > this.copy.level &&
        this.#lacksRules &&
        `--${this.#isMinimum ? "min-" : ""}access ${kind} holds only on this host: processes of an older version still serve the market openly. Upgrade them.`,
      this.copy.hasSuspendedKeys &&
        "Keys are suspended after a restore, so requests that use these API keys are refused. See `bazaar key list`, and resume or revoke each.",
    ];
    return {
      access: kind,
      isUnencrypted: this.#isUnencrypted,
      warnings: warnings.filter((warning) => warning !== false),
    };
  }

  samples(): readonly FeatureSample[] {
    const refusals = Object.entries(this.gate.counts).map(([reason, value]) => {
      return { name: "bazaar_access_refusals_total", labels: { reason }, value };
    });
    const kinds = accessKinds.map((kind) => ({
      name: "bazaar_access",
      labels: { kind },
      value: Number(kind === this.copy.kind),
    }));
    return [...refusals, ...kinds];
  }

  /**
   * Submits the command that sets the kind of access requested by `bazaar up`. The market applies it once for each run
   * of `up`. The front-end's copy of the access settings shows when that has happened.
   */
  async #apply(): Promise<void> {
    const { requested } = this.copy;
    const access = requested && accessKinds[requested.level];
    if (requested === undefined || access === undefined || this.#context.replicas.leader === undefined)
      return;
    this.#isApplying = true;
    const command = { kind: "start-access", access, run: requested.run } as const;
    await submitCommand(this.#context, this.#isMinimum ? { ...command, isMinimum: true } : command);
    this.copy.when(
      () => this.copy.requested === undefined,
      () => {
        this.#isApplying = false;
      },
    );
  }

  /** Loads the saved kind of access. A malformed file is treated as the strictest kind. */
  async #recall(file: string): Promise<void> {
    const { readFile } = await import("node:fs/promises");
    const text = await readFile(file, "utf8").catch((error: unknown) =>
      systemCode(error) === "ENOENT" ? "open" : "",
    );
    const level = accessKinds.indexOf(text.trim() as AccessKind);
    this.copy.remembered = level === -1 ? accessKinds.length - 1 : level;
  }

  async #remember(level: number): Promise<void> {
    const file = this.#file;
    this.copy.remembered = level;
    if (file === undefined) return;
    this.#isWriting = true;
    const { rename, writeFile } = await import("node:fs/promises");
    const own = `${file}.${this.#context.config.id}.tmp`;
    try {
      await writeFile(own, `${accessKinds[level] ?? "private"}\n`, { mode: 0o600, flush: true });
      await rename(own, file);
    } catch (error) {
      this.#context.emit({ kind: "warning", message: `cannot write ${file}: ${String(error)}` });
    }
    this.#isWriting = false;
  }
}
