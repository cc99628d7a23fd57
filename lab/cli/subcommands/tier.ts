/**
 * `tier`: runs one server of a published system in this process, without a supervisor. Its data directory is the same
 * as that of `up --protocol`, so either subcommand continues what the other wrote.
 */

import { randomBytes } from "node:crypto";
import { mkdir } from "node:fs/promises";
import { resolve } from "node:path";
import type { TierHost } from "../../../published/programs/processes.ts";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { eventLine, timeOfDay } from "../../../src/cli/output/event-text.ts";
import { onOutputClosed, onShellExit, onStopSignals } from "../../../src/cli/output/stop-signals.ts";
import { chooseMarket } from "../../../src/cli/startup/market-choice.ts";
import {
  marketOfDialect,
  requireCourseSupportsMarket,
  requireMarketFitsDialect,
  requireNamesFitTiers,
} from "../../../src/cli/startup/up-options.ts";
import { present } from "../../../src/lib/assert.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../../src/lib/command-line/command-failure.ts";
import { quoteForMessage } from "../../../src/lib/command-line/flags.ts";
import { quoteCommand } from "../../../src/lib/command-to-type.ts";
import { nearest } from "../../../src/lib/nearest.ts";
import { formatAddress } from "../../../src/lib/net/address.ts";
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import { buildCourseConfigs } from "../../../src/processes/supervisor/children/layout.ts";
import { requireTierAddress } from "../../../src/processes/supervisor/children/public-port-failure.ts";
import type { ClusterFile } from "../../../src/processes/supervisor/data-directory/cluster-file.ts";
import {
  createCluster,
  prepareDirectory,
  readCluster,
  readClusterFile,
} from "../../../src/processes/supervisor/data-directory/data-directory.ts";
import {
  lockDataDirectory,
  lockTier,
} from "../../../src/processes/supervisor/data-directory/data-directory-lock.ts";
import { readSupervisorFile } from "../../../src/processes/supervisor/data-directory/supervisor-file.ts";
import {
  type CourseConfig,
  courseServers,
  defaultCourseProtocol,
  type TierAddress,
} from "../../../src/protocol/course.ts";
import { type DialectName, dialectNames } from "../../../src/protocol/dialects.ts";
import type { DirectoryLock } from "../../../src/storage/sqlite/file/directory-lock.ts";
import { readAddressFile } from "../address-file.ts";
import { startCourse } from "../entry.ts";

const roles = ["frontend", "catalog", "order"] as const;
/** How long a tier waits for others that open the same data directory at the same moment. */
const openTimeoutMs = 10_000;

function parseOperand<Name extends string>(what: string, given: string, names: readonly Name[]): Name {
  const found = names.find((name) => name === given);
  if (found !== undefined) return found;
  const meant = /^(frontend|catalog|order)-\d$/.test(given) ? given.replace("-", " ") : nearest(given, names);
  throw usageFailure(
    `There is no ${what} ${quoteForMessage(given)}; the ${what}s are ${names.join(", ")}.`,
    meant === undefined
      ? `For example: ${quoteCommand("tier", "flask order 2")}.`
      : `Did you mean \`${meant}\`?`,
  );
}

function requireCacheTakesEffect(role: TierAddress["role"], cache: number | undefined): void {
  if (cache === undefined || role === "frontend" || (role === "catalog" && cache === 0)) return;
  throw usageFailure(
    `--cache ${cache} has no effect on ${role === "order" ? "an order server" : "a catalog"}, because the cache is in the front-end.`,
    "Give the flag to the front-end. A catalog takes only `--cache off`, and then sends no invalidations.",
  );
}

/** Returns the directory's cluster file, if it has a valid one. Throws `CommandFailure` if it is not of this system. */
function readOwnClusterFile(directory: string, system: DialectName): ClusterFile | undefined {
  const stored = readClusterFile(directory);
  if (stored?.kind !== "valid") return undefined;
  const { engine, protocol = defaultCourseProtocol } = stored.file;
  if (engine === "course" && protocol === system) return stored.file;
  throw usageFailure(
    `The market in ${directory} runs ${engine === "course" ? `the protocol ${protocol}` : "Bazaar's own protocol"}, whose files a tier of ${system} cannot use.`,
    "Choose another directory with --data DIR. Nothing was changed.",
  );
}

/** `data-SYSTEM` was the default of earlier versions, and stays so if it holds this system's tiers. */
function defaultDirectory(system: DialectName): string {
  const stored = readClusterFile(resolve(`data-${system}`));
  const isBazaars = stored?.kind === "valid" && stored.file.engine !== "course";
  return stored === undefined || isBazaars ? `data-${system}-tiers` : `data-${system}`;
}

/** Opens or creates the data directory, and locks the part of it that belongs to the tier `name`. */
async function openDirectory(
  directory: string,
  protocol: DialectName,
  name: string,
  market: MarketDefinition | undefined,
): Promise<{ readonly file: ClusterFile; readonly lock: DirectoryLock }> {
  prepareDirectory(directory, "--data DIR");
  const opening = await lockDataDirectory(directory, {
    ...(readSupervisorFile(directory) === undefined && { withinMs: openTimeoutMs }),
    advice: `Stop that market with ${quoteCommand("down")}, or give this tier another directory with --data DIR.`,
  });
  try {
    readOwnClusterFile(directory, protocol);
    const { file } =
      readCluster(directory, { engine: "course", ...(market && { market }) }) ??
      (await createCluster(
        directory,
        market ?? marketOfDialect(protocol),
        { orders: courseServers(protocol).orders, secret: randomBytes(32).toString("hex"), protocol },
        "course",
        // The tiers read all items from cluster.json.
        { format: (folder) => mkdir(folder, { mode: 0o700 }), writeBootstrapFile: () => undefined },
      ));
    return { file, lock: await lockTier(directory, name) };
  } finally {
    opening.release();
  }
}

/** Runs the tier until a signal asks it to stop. */
async function serve(config: CourseConfig, own: TierAddress): Promise<void> {
  const write = (line: string): void => void process.stdout.write(`${line}\n`);
  const print = (text: string): void => write(`${timeOfDay(Date.now())}  ${own.name.padEnd(10)}  ${text}`);
  const stopRequest = Promise.withResolvers<undefined>();
  const stop = (): void => stopRequest.resolve(undefined);
  onStopSignals({ stop });
  onOutputClosed(stop);
  onShellExit(stop);
  const files = config.role === "frontend" ? "" : `; its files are in ${config.directory}`;
  print(`starts with the protocol of ${config.protocol} (UNSAFE, for teaching)${files}`);
  const host: TierHost = {
    emit: (event) => write(eventLine({ at: Date.now(), process: own.name, event }, false)),
    cluster: () => Promise.reject(new Error("This tier runs without a supervisor.")),
    printRequest: print,
  };
  const starting = startCourse(config, host);
  // A starting server may be rewriting its file, so it finishes first. A front-end only waits for the others.
  const running = await (own.role === "frontend" ? Promise.race([starting, stopRequest.promise]) : starting);
  if (running !== undefined) print(`listens on http://${formatAddress(own)}`);
  await stopRequest.promise;
  await running?.stop();
  print("stopped");
}

export async function run(
  flags: FlagsOf<"tier">,
  [systemName = "", roleName = "", number = "1"]: readonly string[],
): Promise<ExitCode> {
  const system = parseOperand("system", systemName, dialectNames);
  const role = parseOperand("role", roleName, roles);
  requireCacheTakesEffect(role, flags.cache);
  const directory = resolve(flags.data ?? defaultDirectory(system));
  const stored = readOwnClusterFile(directory, system);
  const addresses = await readAddressFile(flags.addresses, system, (stored ?? courseServers(system)).orders);
  const ofRole = addresses.tiers.filter((tier) => tier.role === role);
  const own = ofRole.find(({ id }) => `${id}` === number);
  if (own === undefined)
    throw usageFailure(
      `${system} has no ${role} ${quoteForMessage(number)}; N must be ${ofRole.map(({ id }) => id).join(" or ")}.`,
    );
  const market = flags.market === undefined ? undefined : await chooseMarket(flags.market, directory);
  if (market !== undefined) requireCourseSupportsMarket(market);
  if (market !== undefined && stored === undefined) requireMarketFitsDialect(system, market, "tier");
  if (market !== undefined) requireNamesFitTiers(market);
  await requireTierAddress(own);
  const { file, lock } = await openDirectory(directory, system, own.name, market);
  const configs = buildCourseConfigs(
    directory,
    { protocol: system, dialect: system, cache: flags.cache, isExact: flags.exact },
    addresses,
    file,
  );
  await serve(
    present(
      configs.find(({ name }) => name === own.name),
      own.name,
    ),
    own,
  );
  lock.release();
  // Requests to a paused peer would otherwise keep the process alive.
  process.exit(exitCodes.ok);
}
