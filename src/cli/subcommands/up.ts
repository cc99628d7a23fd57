/** `up`: starts the market of a data directory, and runs until Ctrl-C or `down`. */

import { mkdir } from "node:fs/promises";
import { resolve } from "node:path";
import { present } from "../../lib/assert.ts";
import { type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import { writeDurably } from "../../lib/files/durable-file.ts";
import { collectWhenIdle } from "../../lib/threads/idle-collection.ts";
import { builtinMarkets } from "../../market/definition/builtin-markets.ts";
import { encodeBootstrapFile } from "../../processes/replica/bootstrap-file.ts";
import type { RunSettings } from "../../processes/supervisor/children/layout.ts";
import type { FileWriters } from "../../processes/supervisor/data-directory/data-directory.ts";
import type { HostSetup } from "../../processes/supervisor/hosts/host-setup.ts";
import { type RunningSystem, type SystemOptions, startSystem } from "../../processes/supervisor/system.ts";
import {
  askArchiveAsWitness,
  decideStart,
  deploymentOf,
  lostDatabaseAdvice,
} from "../../recovery/entrances/decide-start.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import {
  forcedStopExitCode,
  hasTerminal,
  onDirectoryDeleted,
  onOutputClosed,
  onShellExit,
  onStopSignals,
} from "../output/stop-signals.ts";
import { loadStandalone } from "../programs/load-standalone.ts";
import {
  announceConsole,
  announceLayout,
  announceReady,
  announceToken,
  startWarnings,
  warmUpAndReport,
} from "../startup/announce-start.ts";
import { notePath, refuseCopyBesideOriginal } from "../startup/copied-data.ts";
import { applyCourseFlags } from "../startup/course-flags.ts";
import { findCurrentData } from "../startup/find-current-data.ts";
import {
  requestedMarket,
  requireAccessToJoin,
  requireChosenAccess,
  storeChosenAccess,
} from "../startup/own-market.ts";
import { startContextOf } from "../startup/recovery-flags.ts";
import { requireAccessFlags, runSettingsFromFlags } from "../startup/run-settings.ts";
import { updateSampleMarker } from "../startup/sample-market.ts";
import { applyStandaloneFlags } from "../startup/standalone-flags.ts";
import { updateStandaloneMarker } from "../startup/standalone-marker.ts";
import {
  marketOfDialect,
  openCertificateFiles,
  requireCourseSupportsMarket,
  requireMarketFitsDialect,
  requireNamesFitTiers,
} from "../startup/up-options.ts";
import { UpOutput } from "../startup/up-output.ts";

/** The values and the mutable state that the steps of `up` share. */
interface UpContext {
  readonly flags: FlagsOf<"up">;
  readonly settings: readonly EffectiveSetting[];
  /** The absolute path of the data directory. */
  readonly directory: string;
  readonly runSettings: RunSettings;
  readonly output: UpOutput;
  /** Stops the market, after waiting for a start that is in progress. It may be called more than once. */
  readonly stop: () => Promise<void>;
  readonly isStopping: () => boolean;
  /** Whether this start creates the market. */
  isNew: boolean;
  isReadingArchive: boolean;
}

export async function run(
  given: FlagsOf<"up">,
  _: readonly string[],
  givenSettings: readonly EffectiveSetting[],
): Promise<ExitCode> {
  const course = await applyCourseFlags(given, givenSettings);
  const { flags: stated, settings } = applyStandaloneFlags(course.flags, course.settings);
  const output = new UpOutput(stated);
  const failStart = async (error: unknown): Promise<never> => {
    // In JSON mode, also log the error as a JSON line. `main` prints it as text on standard error in either mode.
    if (output.isJson) output.say("error", "failed", error instanceof Error ? error.message : String(error));
    await output.close();
    throw error;
  };
  const warn = (line: string): void => output.warn(line);
  const flags = { ...stated, data: await findCurrentData("up", stated, warn).catch(failStart) };
  const { engine } = flags.join ?? flags.log;
  const directory = resolve(flags.data);
  const market = await requestedMarket(flags, directory);
  if (engine === "course" && market !== undefined) requireCourseSupportsMarket(market);
  const runSettings = runSettingsFromFlags(flags);
  try {
    requireAccessFlags(flags, directory, market);
    refuseCopyBesideOriginal(directory);
  } catch (error) {
    await failStart(error);
  }

  const ended = Promise.withResolvers<ExitCode>();
  let stopped: Promise<void> | undefined;
  const isStopping = (): boolean => stopped !== undefined;
  const stop = (): Promise<void> => {
    stopped ??= (async () => {
      output.say("info", "stopping", "stopping");
      // Exit at once rather than wait for the archive to be read, which may take minutes. That is safe: no child
      // process runs yet, and the next start reads the archive again.
      if (up.isReadingArchive) process.exit(exitCodes.ok);
      const running = await starting.catch(() => undefined);
      await running?.stop();
      // Wait one turn of the event loop, so that the reply to `bazaar down` is sent before the control socket is
      // closed.
      setImmediate(() => ended.resolve(exitCodes.ok));
    })();
    return stopped;
  };
  const up: UpContext = {
    ...{ flags, settings, directory, runSettings, output, stop, isStopping },
    isNew: true,
    isReadingArchive: false,
  };
  const starting = startSystem(
    { ...(await buildSystemOptions(up, market)), addresses: course.addresses },
    stop,
  );
  handleStopRequests(up, starting);
  const system = await starting.catch(failStart);
  storeChosenAccess(flags, directory);
  void notePath(directory);
  if (up.isNew) updateStandaloneMarker(directory, flags.standalone);
  system.supervisor.setWatched(flags["log-level"] === "debug" ? "events" : "off", "output");
  onDirectoryDeleted(directory, () =>
    stopWithError(
      up,
      `${directory} was moved or deleted while Bazaar ran: stopping. If it was moved, its orders are in the new place. Start the market there.`,
    ),
  );
  // A collection would discard the code that the warm-up compiles.
  if (!flags["warm-up"]) collectWhenIdle();
  announceStart(up, system);
  for (const warning of course.warnings) warn(warning);

  const code = await ended.promise;
  await system.close();
  output.say("info", "stopped", "stopped");
  await output.close();
  process.exit(process.exitCode ?? code);
}

function stopWithError({ output, stop }: UpContext, message: string): void {
  output.say("error", "failed", message);
  process.exitCode = exitCodes.failure;
  void stop();
}

/** Builds the options for `startSystem`. `market` is the definition that `--market` names, if the flag was given. */
async function buildSystemOptions(
  up: UpContext,
  market: SystemOptions["requested"]["market"],
): Promise<SystemOptions> {
  const { flags, settings, directory, runSettings, output, isStopping } = up;
  const { host, port, dialect, orders } = flags;
  const { engine, url: engineUrl } = flags.join ?? flags.log;
  const certificates = await openCertificateFiles(flags);
  return {
    ...{ directory, host, port, certificates, engine, engineUrl, runSettings, settings, output },
    startInline: flags.standalone ? (await loadStandalone()).startInline : undefined,
    requested: {
      isStandalone: flags.standalone,
      ...(orders !== undefined && { orders: Number(orders) }),
      ...(market !== undefined && { market }),
    },
    defaultMarket: dialect ? marketOfDialect(dialect) : present(builtinMarkets.get("stocks"), "stocks"),
    requireMarketFitsFlags: (served) => {
      if (dialect) requireMarketFitsDialect(dialect, served);
      if (engine === "course") requireNamesFitTiers(served);
    },
    decide: async (name, identity, cluster) => {
      if (cluster !== undefined) requireAccessToJoin(flags, directory, cluster.file.market);
      up.isNew = cluster === undefined;
      if (!up.isNew) updateStandaloneMarker(directory, flags.standalone);
      const warn = (line: string): void => output.warn(line);
      const target = { log: { engine, url: engineUrl }, host: identity, orders };
      up.isReadingArchive = true;
      await decideStart(startContextOf(flags, name), cluster, warn, target);
      up.isReadingArchive = false;
    },
    checkRestored: () => {
      requireChosenAccess(flags, directory);
      return requestedMarket(flags, directory);
    },
    restores: flags["auto-restore"],
    ...fileWriters(engine, runSettings),
    interHostPorts: flags["host-ports"],
    forgetsToken: flags["no-token"],
    fail: (message) => stopWithError(up, message),
    timeline: (entry, isOwn) => {
      output.event(entry, isOwn);
      const { event } = entry;
      if (event.kind === "process-failed") void stopIfDatabaseLost(up, event.message);
      if (event.kind === "recovery-started") void stopIfDatabaseLost(up);
    },
    hosts: engineUrl === undefined ? undefined : await createHostSetup(flags, engineUrl, output, isStopping),
    witness: flags["auto-restore"]
      ? (cluster) => askArchiveAsWitness(startContextOf(flags, cluster.file.market.name), cluster)
      : undefined,
  };
}

/** Returns the functions that write the initial files of a replica and of a market. */
function fileWriters(engine: SystemOptions["engine"], runSettings: RunSettings): FileWriters {
  return {
    format: async (replica, identity) => {
      // A replica needs only an empty directory, unless it uses the built-in Raft log.
      if (engine !== "embedded") await mkdir(replica, { mode: 0o700 });
      else
        await (await import("../../processes/replica/format-replica.ts")).formatReplica(
          replica,
          identity,
          runSettings.segmentBytes,
        );
    },
    writeBootstrapFile: (path, market) => writeDurably(path, encodeBootstrapFile(market)),
  };
}

/**
 * Prepares the coordination with other hosts. The code for that is loaded only if the log is stored in etcd or
 * PostgreSQL.
 */
async function createHostSetup(
  flags: FlagsOf<"up">,
  url: string,
  output: UpOutput,
  isStopping: () => boolean,
): Promise<HostSetup> {
  const { HostSetup } = await import("../../processes/supervisor/hosts/host-setup.ts");
  const name = flags["create-on"];
  const onWait = (): void =>
    output.notice(`There is no market on the engine yet: waiting until ${name} creates it.`);
  return new HostSetup({
    url,
    joins: flags.join !== undefined,
    creator: name === undefined ? undefined : { name, onWait, isStopping },
    name: flags["host-name"],
    address: flags["host-address"],
    secret: process.env.BAZAAR_SECRET || undefined,
  });
}

/**
 * If no replica has a usable database, prints recovery advice and stops the market. The advice is not printed if it
 * equals `printedFailure`, a replica's error message that was already shown.
 */
async function stopIfDatabaseLost(up: UpContext, printedFailure?: string): Promise<void> {
  const { flags, output, isStopping, stop } = up;
  // Errors are ignored here, because the replicas report unreadable files themselves.
  const advice = await lostDatabaseAdvice(deploymentOf(startContextOf(flags))).catch(() => undefined);
  if (advice === undefined || isStopping()) return;
  if (advice !== printedFailure) output.say("error", "failed", advice);
  process.exitCode = exitCodes.failure;
  await stop();
}

/** Stops the market on a signal, when standard output is closed, or when the parent shell exits. */
function handleStopRequests({ output, stop }: UpContext, starting: Promise<RunningSystem>): void {
  const ignore = (): void => output.notice("SIGHUP is ignored; SIGTERM stops the market.");
  onStopSignals({
    stop: () => void stop(),
    // Without a terminal, SIGHUP asks a service to reload its files, which the market does by itself.
    onHangUp: hasTerminal() ? undefined : ignore,
    onStillStopping: () => output.warn("still stopping; press Ctrl-C again to kill all processes"),
    kill: () => {
      output.warn("killing all processes");
      process.exitCode = forcedStopExitCode;
      // If the start fails, there is no supervisor to kill the processes. They end by themselves when this process
      // exits and their IPC channels close.
      void starting.then(
        ({ supervisor }) => supervisor.killAll(),
        () => process.exit(forcedStopExitCode),
      );
    },
  });
  onOutputClosed(() => void stop());
  onShellExit(() => void stop());
}

/**
 * Prints the market's ports and the startup warnings at once. The ready message, the console's address and the warm-up
 * follow in the background.
 */
function announceStart(up: UpContext, system: RunningSystem): void {
  const { flags, settings, directory, runSettings, output, isNew, isStopping } = up;
  if (flags.log.engine !== "course") announceToken(system, output);
  announceLayout(system, directory, flags, output, isNew);
  for (const warning of startWarnings(system.cluster, directory, flags)) output.warn(warning);
  // Rights that the operator has stated, even as `false`, replace those of a sample.
  const hasStatedRights = settings.some(
    ({ name, source }) => ["control", "lab"].includes(name) && source !== "default",
  );
  const isSample = updateSampleMarker(flags, system.cluster, isNew) && !hasStatedRights;
  void announceReady(system, flags, output, isSample)
    .then(() => announceConsole(system, directory, flags, output, isSample))
    .then(() =>
      flags["warm-up"] ? warmUpAndReport(system, directory, runSettings, output, isStopping) : undefined,
    );
}
