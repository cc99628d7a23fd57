/** Prints the progress of `up`: the market's layout, warnings, and its addresses once it is ready. */

import { dialects } from "../../api/dialects/all.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import type { ServiceAddress } from "../../lib/net/address.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { poll } from "../../lib/waiting.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { itemNameInUrl } from "../../market/values/names.ts";
import { servedConnectionsMax } from "../../processes/frontend/connections/client-connections.ts";
import type { RunSettings } from "../../processes/supervisor/children/layout.ts";
import { openFilesMax } from "../../processes/supervisor/children/open-files.ts";
import { fileSystemProblem } from "../../processes/supervisor/data-directory/file-system.ts";
import type { RunningSystem } from "../../processes/supervisor/system.ts";
import { courseServers, describeExternalTier } from "../../protocol/course.ts";
import { ignoresAuthorityVariable } from "../../replication/external/port/engine-url.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { courseWarnings, publishedSystemHints } from "./course-flags.ts";
import { describeAccess, missingItemsWarning, unprotectedSellsWarning } from "./up-options.ts";
import type { UpOutput } from "./up-output.ts";

/** If the start takes longer than this, `up` lists the processes that are not ready yet. */
const slowStartMs = 5_000;
const leaderPolling = { withinMs: 5_000, everyMs: 10 };
/** The fewest order replicas that still have a majority without their leader. */
const failoverReplicasMin = 3;

/**
 * Prints a notice if the operator has set no BAZAAR_TOKEN, but one is in force: either that of an earlier start, or a
 * generated one.
 */
export function announceToken(system: RunningSystem, output: UpOutput): void {
  const { tokenFile, earlierTokenHash } = system.cluster;
  if (earlierTokenHash !== undefined)
    output.notice(
      "BAZAAR_TOKEN is not set, so the market stays protected by the token of an earlier start. To remove that protection, start with --no-token.",
    );
  else if (tokenFile !== undefined) {
    output.notice(
      `Other machines can reach this market, so whoever changes items, or cancels or lists orders, needs the token in ${tokenFile} (or set BAZAAR_TOKEN).`,
    );
  }
}

/** Names the defaults that a new market has, so that a market file which leaves them out gets none unnoticed. */
function describeDefaults({ itemDefaults, hideSalesFigures }: MarketDefinition): string {
  return Object.entries({ ...itemDefaults, hideSalesFigures })
    .flatMap(([name, value]) => (value ? `${name}: ${value}` : []))
    .join(", ");
}

/** Prints the market's name, data directory and ports. */
export function announceLayout(
  { cluster, layout }: RunningSystem,
  directory: string,
  flags: FlagsOf<"up">,
  output: UpOutput,
  isNew: boolean,
): void {
  const { market } = cluster.file;
  const count = market.itemCount ?? market.items.length;
  const items = count === 1 ? "1 item" : `${count} items`;
  const { orders, catalogs, frontends, plainAddress } = layout;
  const ports = (services: readonly ServiceAddress[]): string =>
    services.length === 0 ? "none" : services.map(({ name, port }) => `${name} ${port}`).join(", ");
  const each = frontends.length > 1 ? " at each front-end" : "";
  // With `--log course`, the teaching protocol, front-ends have no connection limit.
  const connectionsMax = flags.log.engine === "course" ? undefined : servedConnectionsMax(openFilesMax());
  const defaults = isNew ? describeDefaults(market) : "";
  const text =
    `market      ${market.name}: ${market.sides.join(" and ")}${isNew ? `, created with ${items}` : ""}\n` +
    (defaults && `defaults    ${defaults} (docs/start/open-a-shop.md#exact-rules)\n`) +
    (flags.dialect === undefined || layout.externalTiers.some(({ role }) => role === "frontend")
      ? ""
      : `dialect     ${flags.dialect}; Bazaar's own API is under /api\n`) +
    `data        ${directory}\n` +
    (flags.standalone ? "standalone  one process and one copy of the data: no failover\n" : "") +
    // Scripts read the ports from the ends of the three lines below, so the explanation has a line of its own.
    "processes   these store orders, look up items and answer clients (name, port):\n" +
    `orders      ${ports(orders)}\n` +
    `catalogs    ${ports(catalogs)}\n` +
    `front-ends  ${ports(frontends)}\n` +
    layout.externalTiers.map((tier) => `left out    ${describeExternalTier(tier)}\n`).join("") +
    (plainAddress === undefined
      ? ""
      : `plain port  ${plainAddress.port} on ${plainAddress.host}, for the subcommands and the console\n`) +
    (connectionsMax === undefined ? "" : `connections ${connectionsMax} at most${each}\n`);
  output.announce("starting", text.trimEnd(), {
    message: `starting the market ${market.name}`,
    market: market.name,
    ...(defaults && { defaults }),
    dialect: flags.dialect,
    data: directory,
    ...(flags.standalone && { standalone: true }),
    ports: Object.fromEntries([...orders, ...catalogs, ...frontends].map(({ name, port }) => [name, port])),
    ...(layout.externalTiers.length > 0 && { externalTiers: layout.externalTiers }),
    plainPort: plainAddress?.port,
    connectionsMax,
  });
}

/** Returns the warnings about the market's flags and data directory. */
export function startWarnings(
  { file: { market, host }, tokenFile }: RunningSystem["cluster"],
  directory: string,
  flags: FlagsOf<"up">,
) {
  const name = flags["host-name"];
  const { url } = flags.join ?? flags.log;
  const problem = fileSystemProblem(directory);
  return [
    flags.dialect && missingItemsWarning(flags.dialect, market),
    problem && `Warning for the data directory: ${problem} (see docs/operate/deploy.md).`,
    url !== undefined && ignoresAuthorityVariable(url)
      ? "PGSSLROOTCERT is ignored, so this host may accept a server that psql refuses. Add sslrootcert=FILE to the address (docs/reference/configuration.md)."
      : undefined,
    ...(flags.log.engine === "course" ? courseWarnings(flags) : []),
    host !== undefined && tokenFile !== undefined && flags["auto-restore"]
      ? `The token in ${tokenFile} is lost with this host's disk. Set the same BAZAAR_TOKEN on every host.`
      : undefined,
    host !== undefined && name !== undefined && name !== host.name
      ? `--host-name ${name} has no effect: this data directory was created for the host ${host.name}.`
      : undefined,
  ].filter((warning) => warning !== undefined);
}

/**
 * Waits until a replica leads, so that orders can be placed. Prints a warning if there is still no leader after
 * `leaderPolling.withinMs`.
 */
async function waitForLeader({ supervisor }: RunningSystem, output: UpOutput): Promise<void> {
  const { leader } = await poll(
    leaderPolling,
    () => supervisor.statusOfAllHosts(),
    (cluster) => cluster.leader !== null,
  );
  if (leader === null)
    output.warn("There is no leader yet; orders are refused until there is one. See `status`.");
}

/**
 * Prints the market's access mode (open, shop or private). The mode is part of the replicated state, so it is unknown
 * until a front-end is running on this host.
 */
async function announceAccess(
  { supervisor, cluster }: RunningSystem,
  flags: FlagsOf<"up">,
  output: UpOutput,
): Promise<void> {
  const { market } = cluster.file;
  const guardsSells = flags["guard-sells"];
  // With `--log course`, the teaching protocol, there are no tokens, so access is always open.
  const isCourse = flags.log.engine === "course";
  const { processes } = await supervisor.status();
  const kind = isCourse ? "open" : processes.find(({ access }) => access !== undefined)?.access;
  const message = isCourse
    ? "open: anyone who reaches the port may order, and change items"
    : describeAccess(kind, cluster, market, guardsSells);
  output.announce("access", `access      ${message}`, { message, access: kind });
  const warning = unprotectedSellsWarning(market, guardsSells, cluster.token !== undefined);
  if (kind === "open" && warning !== undefined) output.warn(warning);
}

/** Prints the address of the console, whose process starts at the first visit. */
export async function announceConsole(
  { layout }: RunningSystem,
  directory: string,
  flags: FlagsOf<"up">,
  output: UpOutput,
  isSample: boolean,
): Promise<void> {
  if (flags.console === 0) return;
  // The console's address contains a token, which must not get into collected logs.
  if (output.isJson)
    return output.notice(`--print json opens no console; run ${quoteCommand("console")} for one.`);
  try {
    const { openConsole } = await import("./open-console.ts");
    const steps = layout.orders.length >= failoverReplicasMin ? "buy, kill the leader," : "buy something,";
    const invitation = isSample ? `\nOpen this in a browser to ${steps} and find your order again:\n` : "";
    output.announce(
      "console",
      `${invitation}console     ${await openConsole(directory, flags, isSample)}`,
      {},
    );
  } catch (error) {
    // Only warn, because the market can run without the console.
    output.warn(`The console could not be started: ${error instanceof Error ? error.message : error}`);
  }
}

/** Waits for the processes and a leader, and then prints the market's address. */
export async function announceReady(
  system: RunningSystem,
  flags: FlagsOf<"up">,
  output: UpOutput,
  isSample: boolean,
): Promise<void> {
  const { supervisor, url, cluster, layout } = system;
  const namesOf = (matches: (state: string) => boolean): string =>
    supervisor.processes.flatMap(({ plan, life }) => (matches(life) ? plan.name : [])).join(", ");
  const slow = setTimeout(() => {
    const waiting = namesOf((state) => state !== "ready") || "the replicas to elect a leader";
    output.warn(
      `Still waiting for ${waiting}; see \`status\`, and their logs in the folder logs/ of the data directory.`,
    );
  }, slowStartMs);
  await supervisor.started;
  // An election may need a tier that the user has not started yet.
  if (courseServers(flags.protocol).hasLeader && layout.externalTiers.length === 0)
    await waitForLeader(system, output);
  clearTimeout(slow);
  await announceAccess(system, flags, output);
  if (flags.office) await (await import("./announce-office.ts")).announceOffice(url, flags.data, output);
  const missing = [namesOf((state) => state === "failed") || [], layout.externalTiers.map(({ name }) => name)]
    .flat()
    .join(", ");
  const seconds = (performance.now() / 1_000).toFixed(1);
  const message = `ready in ${seconds} s${missing === "" ? "" : ` without ${missing}`}: ${url}`;
  const { resource, items } = cluster.file.market;
  const [item] = items;
  const pathOf = (name: string): string =>
    (flags.dialect && dialects[flags.dialect].examplePath?.(encodeURIComponent(name))) ??
    `/${resource}/${itemNameInUrl(name)}`;
  // A newcomer gets one thing to try, which is the console.
  const target =
    isSample && flags.console !== 0 && !flags.dialect ? undefined : item && url + pathOf(item.name);
  const example = target && `\ntry         curl ${/[?'()*![]/.test(target) ? quoteForShell(target) : target}`;
  output.announce(
    "ready",
    message + (example ?? "") + publishedSystemHints(flags, url, cluster.file.market),
    { message, url },
  );
}

/**
 * Runs `--warm-up`, which sells from a scratch market so that V8 compiles the hot code before real orders arrive, and
 * prints the outcome.
 */
export async function warmUpAndReport(
  { supervisor }: RunningSystem,
  directory: string,
  runSettings: RunSettings,
  output: UpOutput,
  isStopping: () => boolean,
): Promise<void> {
  if (isStopping()) return;
  const { warmUp } = await import("../../processes/supervisor/warm-up.ts");
  const { formatReplica } = await import("../../processes/replica/format-replica.ts");
  await warmUp(supervisor, {
    directory,
    runSettings,
    output,
    isStopping,
    format: (replica, identity) => formatReplica(replica, identity, runSettings.segmentBytes),
  }).then(
    (orders) => output.notice(`warmed up with ${orders} scratch orders`),
    (error: unknown) => {
      if (isStopping()) return;
      const reason = error instanceof Error ? error.message : error;
      output.warn(`The warm-up ended early (${reason}). The market keeps running.`);
    },
  );
}
