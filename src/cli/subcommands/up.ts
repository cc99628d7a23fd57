/** `up`: starts the market of a data directory, and runs until Ctrl-C or `down`. */

import { mkdir } from "node:fs/promises";
import { resolve } from "node:path";
import { featureSettings } from "../../app/operation.ts";
import { present } from "../../lib/assert.ts";
import { type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import type { SettingInForce } from "../../lib/command-line/setting.ts";
import { writeDurably } from "../../lib/files/durable-file.ts";
import type { ServiceAddress } from "../../lib/net/address.ts";
import { poll } from "../../lib/waiting.ts";
import { builtinMarkets } from "../../market/definition/builtin-markets.ts";
import { servedConnectionsMax } from "../../processes/frontend/connections/client-connections.ts";
import { encodeBootstrapFile } from "../../processes/replica/bootstrap-file.ts";
import type { RunShape } from "../../processes/supervisor/children/layout.ts";
import { openFilesMax } from "../../processes/supervisor/children/open-files.ts";
import { hasToken } from "../../processes/supervisor/data-directory/access-token.ts";
import type { HostIdentity } from "../../processes/supervisor/data-directory/cluster-file.ts";
import type { OpenedCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import { fileSystemProblem } from "../../processes/supervisor/data-directory/file-system.ts";
import type { HostSetup } from "../../processes/supervisor/hosts/host-setup.ts";
import { type RunningSystem, startSystem } from "../../processes/supervisor/system.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { unusedSettingsWarning } from "../new-shop/shop-files.ts";
import {
  killedCode,
  onDirectoryDeleted,
  onOutputClosed,
  onShellExit,
  onStopSignals,
} from "../output/stop-signals.ts";
import { loadStandalone } from "../programs/load-standalone.ts";
import { archiveOf } from "../startup/archive-flags.ts";
import { lostDatabaseAdvice, requireDatabase } from "../startup/database-guard.ts";
import { chooseMarket } from "../startup/market-choice.ts";
import { withStandalone } from "../startup/standalone-flags.ts";
import { markStandalone } from "../startup/standalone-mark.ts";
import {
  accessText,
  certificatesOf,
  marketOf,
  missingItemsWarning,
  openSellsWarning,
  requireCourseFlags,
  requireCourseMarket,
  requireJoinFlags,
  requireOrigins,
  requireServes,
  requireTokenFlags,
} from "../startup/up-options.ts";
import { UpOutput } from "../startup/up-output.ts";

const bytesPerMebibyte = 1024 * 1024;

/** If the start takes longer, list the processes that are not ready yet. */
const slowStartMs = 5_000;
const leaderWait = { withinMs: 5_000, everyMs: 10 };

const courseWarning =
  "\n*** UNSAFE, for teaching: --log course runs the protocol of published course systems. ***\n" +
  "When a process dies or pauses at the wrong moment, it loses confirmed orders, executes orders twice, takes stock\n" +
  "without an order, gives two orders the same number and shows stale items. Try it with `kill leader` and\n" +
  "`pause order-3`; docs/course/published-protocol.md explains why. Do not keep real data in it.\n";

function describe(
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
  // The published protocol's front-end has no such limit.
  const connectionsMax = flags.log.engine === "course" ? undefined : servedConnectionsMax(openFilesMax());
  const text =
    `market      ${market.name}: ${market.sides.join(" and ")}${isNew ? `, created with ${items}` : ""}\n` +
    (flags.dialect === undefined ? "" : `dialect     ${flags.dialect}; Bazaar's own API is under /api\n`) +
    `data        ${directory}\n` +
    (flags.standalone ? "standalone  one process and one copy of the data: no failover\n" : "") +
    `orders      ${ports(orders)}\n` +
    `catalogs    ${ports(catalogs)}\n` +
    `front-ends  ${ports(frontends)}\n` +
    (plainAddress === undefined
      ? ""
      : `plain port  ${plainAddress.port} on ${plainAddress.host}, for the subcommands and the console\n`) +
    (connectionsMax === undefined ? "" : `connections ${connectionsMax} at most${each}\n`);
  output.announce("starting", text.trimEnd(), {
    message: `starting the market ${market.name}`,
    market: market.name,
    dialect: flags.dialect,
    data: directory,
    ...(flags.standalone && { standalone: true }),
    ports: Object.fromEntries([...orders, ...catalogs, ...frontends].map(({ name, port }) => [name, port])),
    plainPort: plainAddress?.port,
    connectionsMax,
  });
}

/** What an operator should know about the started market. */
function warningsFor(
  { file: { market, host } }: RunningSystem["cluster"],
  directory: string,
  flags: FlagsOf<"up">,
  settings: readonly SettingInForce[],
) {
  const hasConfig = settings.some((setting) => setting.name === "config" && setting.value !== null);
  const name = flags["host-name"];
  const problem = fileSystemProblem(directory);
  return [
    flags.dialect && missingItemsWarning(flags.dialect, market),
    problem && `Warning for the data directory: ${problem} (see docs/operations.md).`,
    hasConfig ? undefined : unusedSettingsWarning(directory),
    flags.log.engine === "course" ? courseWarning : undefined,
    host !== undefined && name !== undefined && name !== host.name
      ? `--host-name ${name} has no effect: this data directory was created for the host ${host.name}.`
      : undefined,
  ].filter((warning) => warning !== undefined);
}

/** Wait until a replica leads, so that orders can be placed, or until `leaderWait` is over. */
async function leaderKnown({ supervisor }: RunningSystem, output: UpOutput): Promise<void> {
  const { leader } = await poll(
    leaderWait,
    () => supervisor.wholeStatus(),
    (cluster) => cluster.leader !== null,
  );
  if (leader === null)
    output.say(
      "warn",
      "warning",
      "There is no leader yet; orders are refused until there is one. See `status`.",
    );
}

/** The market stores its kind of access, so that is known only once a front-end of this host runs. */
async function announceAccess(
  { supervisor, cluster }: RunningSystem,
  flags: FlagsOf<"up">,
  output: UpOutput,
): Promise<void> {
  const { market } = cluster.file;
  const guardsSells = flags["guard-sells"];
  // The published protocol has no tokens.
  const isCourse = flags.log.engine === "course";
  const { processes } = await supervisor.status();
  const kind = isCourse ? "open" : processes.find(({ access }) => access !== undefined)?.access;
  const message = accessText(kind, isCourse ? {} : cluster, market, guardsSells);
  output.announce("access", `access      ${message}`, { message, access: kind });
  const warning = openSellsWarning(market, guardsSells, cluster.token !== undefined);
  if (kind === "open" && warning !== undefined) output.say("warn", "warning", warning);
}

/** Print the address of the console, whose process starts at the first visit. */
async function announceConsole(directory: string, flags: FlagsOf<"up">, output: UpOutput): Promise<void> {
  if (flags.console === 0) return;
  // Its address has a token, which must not get into collected logs.
  if (output.isJson)
    return output.say("info", "notice", "--print json opens no console; run `bazaar console` for one.");
  try {
    const { openConsole } = await import("../startup/console-address.ts");
    output.announce("console", `console     ${await openConsole(directory, flags)}`, {});
  } catch (error) {
    // The market does not need it.
    output.say("warn", "warning", `There is no console: ${error instanceof Error ? error.message : error}`);
  }
}

async function announceReady(system: RunningSystem, flags: FlagsOf<"up">, output: UpOutput): Promise<void> {
  const { supervisor, url, cluster } = system;
  const namesOf = (isMeant: (life: string) => boolean): string =>
    supervisor.processes.flatMap(({ plan, life }) => (isMeant(life) ? plan.name : [])).join(", ");
  const slow = setTimeout(() => {
    const waiting = namesOf((life) => life !== "ready");
    output.say(
      "warn",
      "warning",
      `Still waiting for ${waiting}; see \`status\`, and their logs in the folder logs/ of the data directory.`,
    );
  }, slowStartMs);
  await supervisor.started;
  await leaderKnown(system, output);
  clearTimeout(slow);
  await announceAccess(system, flags, output);
  if (flags.office)
    await (await import("../startup/announce-office.ts")).announceOffice(url, flags.data, output);
  const failed = namesOf((life) => life === "failed");
  const seconds = (performance.now() / 1_000).toFixed(1);
  const message = `ready in ${seconds} s${failed === "" ? "" : ` without ${failed}`}: ${url}`;
  const { resource, items } = cluster.file.market;
  const [item] = items;
  const example = item && `\ntry         curl ${url}/${resource}/${encodeURIComponent(item.name)}`;
  output.announce("ready", message + (example ?? ""), { message, url });
}

async function announceWarmUp(
  { supervisor }: RunningSystem,
  directory: string,
  shape: RunShape,
  output: UpOutput,
  isStopping: () => boolean,
): Promise<void> {
  if (isStopping()) return;
  const { warmUp } = await import("../../processes/supervisor/warm-up.ts");
  const { formatReplica } = await import("../../processes/replica/format-replica.ts");
  await warmUp(supervisor, {
    directory,
    shape,
    output,
    isStopping,
    format: (replica, identity) => formatReplica(replica, identity, shape.segmentBytes),
  }).then(
    (orders) => output.say("info", "notice", `warmed up with ${orders} scratch orders`),
    (error: unknown) => {
      if (isStopping()) return;
      const reason = error instanceof Error ? error.message : error;
      output.say("warn", "warning", `The warm-up ended early (${reason}). The market keeps running.`);
    },
  );
}

/** The settings of this start. Throws `CommandFailure` for flags that do not fit together. */
export function shapeOf(flags: FlagsOf<"up">): RunShape {
  const { log, frontends, catalogs, cache, dialect } = flags;
  if (log.engine === "course") requireCourseFlags(flags);
  requireJoinFlags(flags);
  requireOrigins(flags["allow-origin"]);
  requireTokenFlags(flags, hasToken(resolve(flags.data), flags.host, flags["no-token"]));
  return {
    frontends,
    catalogs: log.engine === "course" ? 1 : catalogs,
    cache,
    dialect,
    guardsSells: flags["guard-sells"],
    settings: Object.fromEntries(featureSettings.map(({ name, flag }) => [name, Reflect.get(flags, flag)])),
    allowedOrigins: flags["allow-origin"],
    keepAliveMs: flags["keep-alive"] * 1_000,
    hasAccessLog: flags["access-log"],
    keptLogBytes: Math.round(flags["log-keep"] * bytesPerMebibyte),
    segmentBytes: Math.round(flags["log-segment"] * bytesPerMebibyte),
    archive: archiveOf(flags),
  };
}

/** Loaded only if the log is on an external engine. */
async function hostSetup(
  flags: FlagsOf<"up">,
  url: string,
  output: UpOutput,
  isStopping: () => boolean,
): Promise<HostSetup> {
  const { HostSetup } = await import("../../processes/supervisor/hosts/host-setup.ts");
  const name = flags["create-on"];
  const onWait = (): void =>
    output.say("info", "notice", `There is no market on the engine yet: waiting until ${name} creates it.`);
  return new HostSetup({
    url,
    joins: flags.join !== undefined,
    creator: name === undefined ? undefined : { name, onWait, isStopping },
    name: flags["host-name"],
    address: flags["host-address"],
    secret: process.env.BAZAAR_SECRET || undefined,
  });
}

/** Refuses if the archive has sales that the data lacks. Without a `cluster`, --auto-restore restores the market instead. */
async function consultArchive(
  flags: FlagsOf<"up">,
  { name, host, cluster }: { name: string; host?: HostIdentity | undefined; cluster?: OpenedCluster },
  output: UpOutput,
): Promise<void> {
  const archive = archiveOf(flags);
  if (archive === undefined) return;
  const log = flags.join ?? flags.log;
  const start = { ...archive, name, ignored: flags["ignore-archived"], engineUrl: log.url };
  const warn = (message: string): void => output.say("warn", "warning", message);
  if (cluster !== undefined || !flags["auto-restore"])
    return await (await import("../startup/start-guard.ts")).guardStart(start, cluster, warn);
  const { autoRestore } = await import("../startup/auto-restore.ts");
  await autoRestore(start, { log, host, orders: flags.orders }, warn);
}

export async function run(
  given: FlagsOf<"up">,
  _: readonly string[],
  givenSettings: readonly SettingInForce[],
): Promise<ExitCode> {
  const { flags, settings } = withStandalone(given, givenSettings);
  const output = new UpOutput(flags);
  const { host, port, dialect, orders } = flags;
  const { engine, url: engineUrl } = flags.join ?? flags.log;
  const directory = resolve(flags.data);
  const market = flags.market === undefined ? undefined : await chooseMarket(flags.market, directory);
  if (engine === "course" && market !== undefined) requireCourseMarket(market);
  const shape = shapeOf(flags);
  const certificates = await certificatesOf(flags);
  const ended = Promise.withResolvers<ExitCode>();
  let stopped: Promise<void> | undefined;
  const isStopping = (): boolean => stopped !== undefined;
  let isReadingArchive = false;
  const stop = (): Promise<void> => {
    stopped ??= (async () => {
      output.say("info", "stopping", "stopping");
      // That may take minutes. No process runs yet, and the next start begins it again.
      if (isReadingArchive) process.exit(exitCodes.ok);
      const running = await starting.catch(() => undefined);
      await running?.stop();
      // Send the reply to `down` before the socket is closed.
      setImmediate(() => ended.resolve(exitCodes.ok));
    })();
    return stopped;
  };
  let isNew = true;
  const deployment = { data: directory, archive: shape.archive?.location, isStandalone: flags.standalone };
  /** `printed`: the failure of a replica, which may have the same advice. */
  const stopWithoutDatabase = async (printed?: string): Promise<void> => {
    // The replicas report files that cannot be read.
    const advice = await lostDatabaseAdvice(deployment).catch(() => undefined);
    if (advice === undefined || isStopping()) return;
    if (advice !== printed) output.say("error", "failed", advice);
    process.exitCode = exitCodes.failure;
    await stop();
  };
  const starting = startSystem(
    {
      directory,
      host,
      port,
      certificates,
      engine,
      engineUrl,
      shape,
      startInline: flags.standalone ? (await loadStandalone()).startInline : undefined,
      requested: {
        isStandalone: flags.standalone,
        ...(orders !== undefined && { orders: Number(orders) }),
        ...(market !== undefined && { market }),
      },
      defaultMarket: dialect ? marketOf(dialect) : present(builtinMarkets.get("stocks"), "stocks"),
      requireServes: (served) => dialect && requireServes(dialect, served),
      beforeCreation: async (name, identity) => {
        isReadingArchive = true;
        await consultArchive(flags, { name, host: identity }, output);
        isReadingArchive = false;
      },
      beforeStart: async (cluster) => {
        isNew = false;
        markStandalone(directory, flags.standalone);
        isReadingArchive = true;
        await requireDatabase(deployment, flags["auto-restore"], (line) =>
          output.say("warn", "warning", line),
        );
        await consultArchive(flags, { name: cluster.file.market.name, cluster }, output);
        isReadingArchive = false;
      },
      restores: flags["auto-restore"],
      format: async (replica, identity) => {
        // Without an embedded log, an empty directory is enough.
        if (engine !== "embedded") await mkdir(replica, { mode: 0o700 });
        else
          await (await import("../../processes/replica/format-replica.ts")).formatReplica(
            replica,
            identity,
            shape.segmentBytes,
          );
      },
      writeBootstrapFile: (path, market) => writeDurably(path, encodeBootstrapFile(market)),
      settings,
      forgetsToken: flags["no-token"],
      timeline: (happened, isOwn) => {
        output.event(happened, isOwn);
        const { event } = happened;
        if (event.kind === "process-failed") void stopWithoutDatabase(event.message);
        if (event.kind === "recovery-started") void stopWithoutDatabase();
      },
      output,
      hosts: engineUrl === undefined ? undefined : await hostSetup(flags, engineUrl, output, isStopping),
    },
    stop,
  );
  onStopSignals({
    stop: () => void stop(),
    onStillStopping: () =>
      output.say("warn", "warning", "still stopping; press Ctrl-C again to kill all processes"),
    kill: () => {
      output.say("warn", "warning", "killing all processes");
      process.exitCode = killedCode;
      // If the market is still starting, the processes end when their IPC channels close.
      void starting.then(
        ({ supervisor }) => supervisor.killAll(),
        () => process.exit(killedCode),
      );
    },
  });
  onOutputClosed(() => void stop());
  onShellExit(() => void stop());
  const system = await starting.catch(async (error: unknown) => {
    // The caller prints it as text on standard error.
    if (output.isJson) output.say("error", "failed", error instanceof Error ? error.message : String(error));
    await output.close();
    throw error;
  });
  if (isNew) markStandalone(directory, flags.standalone);
  system.supervisor.setWatched(flags["log-level"] === "debug" ? "events" : "off", "output");
  onDirectoryDeleted(directory, () => {
    output.say(
      "error",
      "failed",
      `${directory} was deleted while Bazaar ran: stopping. Orders since then are lost.`,
    );
    process.exitCode = exitCodes.failure;
    void stop();
  });
  const { tokenFile, earlierTokenHash } = system.cluster;
  if (earlierTokenHash !== undefined)
    output.say(
      "info",
      "notice",
      "BAZAAR_TOKEN is not set, so the market stays protected by the token of an earlier start. To end that, start with --no-token.",
    );
  else if (tokenFile !== undefined) {
    output.say(
      "info",
      "notice",
      `Other machines can reach this market, so whoever changes items, or cancels or lists orders, needs the token in ${tokenFile} (or set BAZAAR_TOKEN).`,
    );
  }
  describe(system, directory, flags, output, isNew);
  for (const warning of warningsFor(system.cluster, directory, flags, settings))
    output.say("warn", "warning", warning);
  void announceReady(system, flags, output)
    .then(() => announceConsole(directory, flags, output))
    .then(() =>
      flags["warm-up"] ? announceWarmUp(system, directory, shape, output, isStopping) : undefined,
    );
  const code = await ended.promise;
  await system.close();
  output.say("info", "stopped", "stopped");
  await output.close();
  process.exit(process.exitCode ?? code);
}
