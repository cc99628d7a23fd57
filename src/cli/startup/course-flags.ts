/** What `--protocol`, `--log course`, `--exact` and `--addresses` imply for the other flags of `up`. */

import { relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { dialects } from "../../api/dialects/all.ts";
import { featureSettings } from "../../app/operation.ts";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import { commandToType } from "../../lib/command-to-type.ts";
import { programFolder } from "../../lib/module-url.ts";
import { formatAddress } from "../../lib/net/address.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { readCourseClusterFile } from "../../processes/supervisor/data-directory/data-directory.ts";
import {
  type CourseAddresses,
  courseCacheEntries,
  courseServers,
  defaultCourseProtocol,
} from "../../protocol/course.ts";
import type { DialectName } from "../../protocol/dialects.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { loadLab } from "../programs/load-lab.ts";

/** The published protocols run without these settings. Others that they lack are refused (up-options.ts). */
const ignoredSettings: ReadonlySet<string> = new Set([
  ..."office keep-alive log-keep log-segment archive-keep ignore-archived".split(" "),
  ..."host-name host-address host-ports no-token BAZAAR_TOKEN".split(" "),
  ...featureSettings.filter(({ isIgnorable }) => isIgnorable).map(({ flag }) => flag),
]);

/** How many items of another market the printed command of the client names. */
const hintedItemsMax = 3;

interface CourseChoice<Flags> {
  readonly flags: Flags;
  readonly settings: readonly EffectiveSetting[];
  readonly addresses?: CourseAddresses | undefined;
  /** One for each given setting that has no effect. */
  readonly warnings: readonly string[];
}

/** With a published protocol, sets the flags that it and its address file decide, and shows them in the settings. */
export async function applyCourseFlags<Flags extends FlagsOf<"up">>(
  flags: Flags,
  settings: readonly EffectiveSetting[],
): Promise<CourseChoice<Flags>> {
  const given = settings
    .filter(({ source, value }) => source !== "default" && value !== false)
    .map(({ name }) => name);
  if (!choosesCourse(flags, given)) return { flags, settings, warnings: [] };
  const chosen = chooseProtocol(flags);
  const { protocol = defaultCourseProtocol } = chosen;
  const usual = courseServers(protocol);
  const requested = usual.hasLeader ? usual.catalogs : Math.max(usual.catalogs, flags.catalogs);
  const addresses = await readAddresses({ ...flags, catalogs: requested }, protocol, given);
  const catalogs = addresses?.tiers.filter(({ role }) => role === "catalog").length ?? requested;
  const frontend = addresses?.tiers.find(({ role }) => role === "frontend");
  for (const name of ["host", "port"] as const)
    if (frontend !== undefined && given.includes(name) && flags[name] !== frontend[name])
      throw usageFailure(
        `--${name} ${flags[name]} contradicts --addresses, by which all tiers expect the front-end at ${formatAddress(frontend)}.`,
        `Leave --${name} out, and set "frontend-1" in ${flags.addresses}.`,
      );
  const { host, port } = frontend ?? flags;
  const cache = flags.cache ?? courseCacheEntries(protocol, flags.exact);
  const implied = { ...chosen, log: "course", catalogs, cache, host, port, office: false };
  const warnings = given
    .filter((name) => ignoredSettings.has(name) || (name === "catalogs" && flags.catalogs !== catalogs))
    .map((name) => `${name.replace(/^(?=[a-z])/, "--")} has no effect with the protocol of ${protocol}.`);
  if (frontend?.isExternal && flags.cache)
    warnings.push("--cache has no effect on a front-end that you run.");
  return {
    flags: { ...flags, ...implied, log: { engine: "course" } },
    settings: settings.map((setting) => ({
      ...setting,
      value: Reflect.get(implied, setting.name) ?? setting.value,
    })),
    addresses,
    warnings,
  };
}

/** Whether the flags choose a published protocol. `given` names those that are set. Throws `CommandFailure` if they conflict. */
function choosesCourse(
  { log, protocol, addresses, exact }: FlagsOf<"up">,
  given: readonly string[],
): boolean {
  if (protocol === undefined && addresses !== undefined)
    throw usageFailure("--addresses places the tiers of a published system, and needs --protocol NAME.");
  if (protocol === undefined && exact)
    throw usageFailure("--exact runs a published system as it was published, and needs --protocol NAME.");
  if (log.engine === "course" || protocol === undefined) return log.engine === "course";
  const other = given.find((name) => ["log", "join", "standalone"].includes(name));
  if (other === undefined) return true;
  throw usageFailure(
    `--protocol chooses one of the unsafe published protocols, and --${other} chooses Bazaar's own.`,
    `Leave --${other} out. To serve that system's client safely, use \`--dialect ${protocol}\` instead.`,
  );
}

/** Returns the addresses of the address file, or else, with `--exact`, those of the documents. */
async function readAddresses(
  flags: FlagsOf<"up">,
  protocol: DialectName,
  given: readonly string[],
): Promise<CourseAddresses | undefined> {
  if (flags.addresses === undefined && !flags.exact) return undefined;
  const orders = readCourseClusterFile(flags.data)?.orders ?? flags.orders ?? courseServers(protocol).orders;
  const addresses = await (await loadLab()).readAddresses(
    flags.addresses,
    protocol,
    Number(orders),
    flags.catalogs,
  );
  if (flags.addresses === undefined) return { tiers: placeFrontend(addresses.tiers, flags, given) };
  if (addresses.tiers.some(({ isExternal }) => !isExternal)) return addresses;
  throw usageFailure(`${flags.addresses} marks every tier as "mine", so \`up\` has nothing to start.`);
}

/** Lets `--host` and `--port` move the front-end from its document's address. */
function placeFrontend(
  tiers: CourseAddresses["tiers"],
  { host, port }: FlagsOf<"up">,
  given: readonly string[],
): CourseAddresses["tiers"] {
  if (port === 0 || tiers.some((tier) => tier.role !== "frontend" && tier.port === port))
    throw usageFailure(
      `With --exact, each tier needs a fixed port of its own, so the front-end cannot have --port ${port}.`,
      "Leave --port out, or give another port.",
    );
  const moved = { host, ...(given.includes("port") && { port }) };
  return tiers.map((tier) => (tier.role === "frontend" ? { ...tier, ...moved } : tier));
}

/**
 * Takes `--protocol` from the data directory if it is not given, and lets it imply its system's dialect on that system's
 * market. Throws `CommandFailure` if the data directory was created with another protocol, whose files mean something else.
 */
function chooseProtocol(flags: FlagsOf<"up">): Partial<Pick<FlagsOf<"up">, "protocol" | "dialect">> {
  const stored = readCourseClusterFile(flags.data);
  const protocol = flags.protocol ?? stored?.protocol;
  if (protocol === undefined) return {};
  const created = stored && (stored.protocol ?? defaultCourseProtocol);
  if (created !== undefined && created !== protocol)
    throw usageFailure(
      `The market in ${flags.data} runs the protocol ${created}, and --protocol says ${protocol}.`,
      `Continue this market with --protocol ${created}, or create a new one with another --data DIR.`,
    );
  if (flags.exact && (flags.dialect ?? protocol) !== protocol)
    throw usageFailure(
      `With --exact, ${protocol} serves only its own clients.`,
      "Leave --dialect or --exact out.",
    );
  const { market } = dialects[protocol];
  const isOwnMarket = (flags.market ?? stored?.market.name ?? market) === market;
  return { protocol, dialect: flags.dialect ?? (isOwnMarket || flags.exact ? protocol : undefined) };
}

/** Returns the warnings of a start with `--log course`. */
export function courseWarnings({
  dialect,
  protocol = defaultCourseProtocol,
}: FlagsOf<"up">): readonly string[] {
  const unsafe =
    `\n*** UNSAFE, for teaching: this market runs the protocol of the published course system ${protocol}. ***\n` +
    "When a process dies or pauses at the wrong moment, such a protocol loses confirmed orders, takes stock without\n" +
    "an order or shows stale items, and some oversell without any failure. Follow it with `watch --requests`;\n" +
    "docs/course/published-protocols.md explains its faults. Do not keep real data in it.\n";
  if (dialect === undefined || dialect === protocol) return [unsafe];
  const advice = `To run its own protocol, start a new market with \`--protocol ${dialect}\`.`;
  return [unsafe, `--dialect ${dialect} does not change the protocol. ${advice}`];
}

/** Returns the lines that say how to run a published system's client, and with `--exact`, how to watch the system. */
export function publishedSystemHints(
  { dialect, exact, data }: FlagsOf<"up">,
  url: string,
  market: Pick<MarketDefinition, "name" | "items">,
): string {
  if (dialect === undefined) return "";
  const path = fileURLToPath(new URL("published/client.mjs", programFolder));
  const words = [
    "node",
    path.startsWith(process.cwd() + sep) ? relative(".", path) : path,
    dialect,
    "--url",
    url,
  ];
  // The client knows only the items of the system's own market. Pygmy's routes take a book's id.
  if (market.name !== dialects[dialect].market)
    for (const [i, { name }] of market.items.slice(0, hintedItemsMax).entries())
      words.push("--item", dialect === "pygmy" ? `${i + 1}` : name);
  const watch = `\nfollow it   ${commandToType("watch")} --requests --data ${quoteForShell(data)}`;
  return `\nclient      ${words.map(quoteForShell).join(" ")}${exact ? watch : ""}`;
}
