/**
 * `up`: starts and stops the market of a data directory. All checks come before anything is started or changed. The
 * processes start while a new cluster is still being created, because starting Node takes longest.
 */

import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import type { SettingInForce } from "../../lib/command-line/setting.ts";
import { OperatingFailure, systemCode } from "../../lib/failure.ts";
import type { Address } from "../../lib/net/address.ts";
import { poll } from "../../lib/waiting.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import type { Sample } from "../../protocol/metrics.ts";
import { isRequestEvent } from "../../protocol/request-events.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { setStoreAside } from "../../storage/sqlite/file/damage.ts";
import { type DirectoryLock, lockDirectory } from "../../storage/sqlite/file/directory-lock.ts";
import {
  type ConfiguredCluster,
  configsOf,
  type Layout,
  type LayoutOptions,
  layOut,
  layOutReplica,
} from "./children/layout.ts";
import { openFilesMax } from "./children/open-files.ts";
import { requirePublicPort } from "./children/port-refusal.ts";
import { Supervisor } from "./children/supervisor.ts";
import { ControlServer } from "./control/control-server.ts";
import { rememberedToken, rememberToken, settleTokens } from "./data-directory/access-token.ts";
import { type HostIdentity, replicasOf } from "./data-directory/cluster-file.ts";
import {
  bootstrapFileOf,
  createCluster,
  holdsCluster,
  isBeingRestored,
  joinCluster,
  type OpenedCluster,
  orderName,
  prepareDirectory,
  type RequestedCluster,
  readCluster,
  refuseInterrupted,
  replicaIds,
  type SystemFormats,
  warmUpFolder,
} from "./data-directory/data-directory.ts";
import { DiskMonitor, diskSamples, measureDisk } from "./data-directory/disk-usage.ts";
import { HighestPosition, newHostPosition } from "./data-directory/highest-position.ts";
import {
  chooseSocket,
  readSupervisorFile,
  removeSocketDirectory,
  removeSupervisorFile,
  writeSupervisorFile,
} from "./data-directory/supervisor-file.ts";
import { HostGroup } from "./hosts/host-group.ts";
import type { HostSetup } from "./hosts/host-setup.ts";
import { limitsWithin, PublicPort } from "./public-port.ts";
import { type ControlledMarket, handleControlRequest } from "./requests/control-requests.ts";
import { ReplicaChanges, removeUnfinishedReplicas } from "./requests/replica-changes.ts";
import { StoreRepair } from "./requests/store-repair.ts";

export interface SystemOptions extends LayoutOptions, SystemFormats {
  readonly requested: Omit<RequestedCluster, "engine">;
  /** The market of a new cluster if none is requested. */
  readonly defaultMarket: MarketDefinition;
  /**
   * Throws if the flags do not fit this market, which may be the one in the data directory. Called before anything is
   * started.
   */
  readonly requireServes: (market: MarketDefinition) => void;
  /** Called under the lock if this host is about to create the market `name`. It may throw, or restore a market instead. */
  readonly beforeCreation: (name: string, host: HostIdentity | undefined) => Promise<void>;
  /** Called under the lock before this host starts or joins an existing market. No replica of it runs. It may throw. */
  readonly beforeStart: (cluster: OpenedCluster) => Promise<void>;
  /** Whether `beforeCreation` deals with an interrupted restore. */
  readonly restores: boolean;
  /** Recorded for `config`. */
  readonly settings: readonly SettingInForce[];
  /** `--no-token`. */
  readonly forgetsToken: boolean;
  /** `isOwn`: it happened on this host. */
  readonly timeline: (event: TimelineEvent, isOwn: boolean) => void;
  /** If the log is on an external engine: what this host has to do with the others. */
  readonly hosts?: HostSetup | undefined;
}

export interface RunningSystem {
  /** The URL of the public port for clients on this machine. */
  readonly url: string;
  readonly supervisor: Supervisor;
  readonly cluster: ConfiguredCluster;
  readonly layout: Layout;
  /** Stop every process in order. May be called more than once. */
  stop(): Promise<void>;
  /** Call this after `stop`: closes the control socket and unlocks the directory. */
  close(): Promise<void>;
}

/** The number of order replicas of a new cluster if none is requested. */
const defaultOrders = 3;

/** How long to wait for the lock of a supervisor that was just killed and has not exited yet. */
const supervisorLockMs = 500;
/** How long to wait for the locks of its replicas, which its watchdog kills. */
const replicaLockMs = 3_000;
const lockPollMs = 20;

function lockWithin(directory: string, withinMs: number): Promise<DirectoryLock | undefined> {
  return poll({ withinMs, everyMs: lockPollMs }, () => {
    try {
      return lockDirectory(directory);
    } catch (error) {
      if (!(error instanceof OperatingFailure)) throw error;
      return undefined;
    }
  });
}

async function lockSystem(directory: string): Promise<DirectoryLock> {
  const lock = await lockWithin(directory, supervisorLockMs);
  if (lock !== undefined) return lock;
  const holder = readSupervisorFile(directory);
  const user =
    holder === undefined ? "another process" : `process ${holder.pid} (${holder.publicUrl ?? holder.url})`;
  throw usageFailure(
    `${directory} is in use by ${user}.`,
    "Show that market with `bazaar status`, stop it with `bazaar down`, or start another one with `bazaar up --data DIR --port N`.",
  );
}

/** If the last supervisor was killed, wait until all its replicas have exited. */
async function waitForEarlierProcesses(data: string, orders: readonly number[]): Promise<void> {
  const former = readSupervisorFile(data);
  if (former === undefined) return;
  if (!isRunning(former.pid)) removeSocketDirectory(former.socket);
  for (const id of orders) {
    const directory = join(data, orderName(id));
    const lock = await lockWithin(directory, replicaLockMs);
    if (lock === undefined) {
      throw usageFailure(
        `${directory} is still in use by a process from an earlier start.`,
        `Its supervisor, process ${former.pid}, has ended. Find processes with --run ${former.run} on their command line, and kill them.`,
      );
    }
    lock.release();
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return systemCode(error) === "EPERM"; // It runs as another user.
  }
}

function urlOf({ host, port }: Address, scheme: "http" | "https"): string {
  if (host === "0.0.0.0" || host === "::") return `${scheme}://127.0.0.1:${port}`;
  return `${scheme}://${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/**
 * Throws `CommandFailure` if the market cannot be started. `down` is called for the subcommand `down`, and must stop the
 * market.
 */
export async function startSystem(options: SystemOptions, down: () => Promise<void>): Promise<RunningSystem> {
  const { directory, engine, requested, defaultMarket, hosts, certificates } = options;
  if (!holdsCluster(directory)) {
    // A refusal leaves no files behind, not even a lock. For an existing cluster the lock is checked first, because the
    // market that holds it may be the one that uses the port.
    options.requireServes(requested.market ?? defaultMarket);
    await requirePublicPort(options.host, options.port);
  }
  if (!(options.restores && isBeingRestored(directory))) prepareDirectory(directory);
  const lock = await lockSystem(directory);
  let supervisor: Supervisor | undefined;
  let control: ControlServer | undefined;
  let publicPort: PublicPort | undefined;
  let replicas: ReplicaChanges | undefined;
  let group: HostGroup | undefined;
  let stopped: Promise<void> | undefined;
  const disk = new DiskMonitor(
    () => measureDisk(directory),
    () => performance.now(),
  );
  const stop = async (): Promise<void> => {
    disk.close();
    certificates?.close();
    publicPort?.close();
    replicas?.close();
    stopped ??= supervisor?.stop();
    await stopped;
    await group?.close();
    group = undefined;
  };
  const close = async (): Promise<void> => {
    if (control !== undefined) {
      await control.close();
      removeSupervisorFile(directory, control.path);
    }
    lock.release();
  };
  try {
    let found = readCluster(directory, { ...requested, engine });
    const joined = found === undefined ? await hosts?.begin() : undefined;
    if (found === undefined && joined?.shared === undefined) {
      if (requested.market === undefined) refuseInterrupted(directory, defaultMarket);
      await options.beforeCreation((requested.market ?? defaultMarket).name, joined?.host);
      found = readCluster(directory, { ...requested, engine });
    }
    const existing = found && { ...found, file: removeUnfinishedReplicas(directory, found.file) };
    const market = (existing?.file ?? joined?.shared)?.market ?? requested.market ?? defaultMarket;
    options.requireServes(market);
    const count = requested.orders ?? (joined?.shared === undefined ? defaultOrders : 1);
    const host = existing?.file.host ?? joined?.host;
    const ids = existing ? replicasOf(existing.file).map(({ id }) => id) : replicaIds(count, host);
    if (existing !== undefined) {
      await waitForEarlierProcesses(directory, ids);
      rmSync(join(directory, warmUpFolder), { recursive: true, force: true, maxRetries: 3 });
    }
    const secret = existing?.secret ?? joined?.secret ?? randomBytes(32).toString("hex");
    const file = existing?.file ?? (joined?.shared && { ...joined.shared, replicas: [] });
    if (file !== undefined) await options.beforeStart({ file, secret });
    const outside = host && hosts && (await hosts.outside(host, secret));
    const settings = { ...options, outside };
    const layout = await layOut(settings, ids);
    const { publicAddress, plainAddress } = layout;
    const passedOn = [
      ...(layout.frontends.length > 1 ? [publicAddress] : []),
      ...(plainAddress ? [plainAddress] : []),
    ];
    if (passedOn.length > 0) publicPort = await PublicPort.open(passedOn, limitsWithin(openFilesMax()));
    const started = new Supervisor(
      { ...market, engine },
      layout.run,
      layout.plans,
      new HighestPosition(directory),
      (event) => {
        if (!isRequestEvent(event.event)) options.timeline(event, true);
        control?.publish(event);
        group?.publish(event);
      },
    );
    supervisor = started;
    started.gauges = {
      disk: () => disk.usage(),
      samples: async () => {
        const usage = await disk.usage();
        const samples: readonly Sample[] = [
          ...(usage === undefined ? [] : diskSamples(usage)),
          { name: "bazaar_output_dropped_lines_total", value: options.output.droppedLines },
        ];
        return samples.map((sample) => ({ ...sample, ...(host && { labels: { host: host.name } }) }));
      },
    };
    publicPort?.serve(started.connectionTargets);
    certificates?.watch({
      use: (certificate) => started.setCertificate(certificate),
      warn: (message) => started.setCertificateProblem(message),
    });
    const controlled = (): ControlledMarket => ({ supervisor: started, repairs, replicas, stop: down });
    const repairs = new StoreRepair(started, (name) => setStoreAside(join(directory, name))?.file);
    control = await ControlServer.open(chooseSocket(directory), {
      watched: (level) => {
        started.setWatched(level);
        group?.setWatched(level);
      },
      request: (request) => group?.request(request) ?? handleControlRequest(controlled(), request),
    });
    const url = urlOf(publicAddress, certificates === undefined ? "http" : "https");
    const localToken = randomBytes(24).toString("base64url");
    const running = {
      pid: process.pid,
      run: layout.run,
      socket: control.path,
      settings: options.settings,
      ...(plainAddress === undefined ? { url } : { url: urlOf(plainAddress, "http"), publicUrl: url }),
    };
    writeSupervisorFile(directory, { ...running, localToken });
    const shared = joined?.shared;
    const external = host && hosts && { host, beginLog: (cluster: string) => hosts.beginLog(cluster) };
    const opened =
      existing ??
      (shared !== undefined && host !== undefined
        ? await joinCluster(directory, shared, { orders: count, secret, host }, options)
        : await createCluster(directory, market, { orders: count, secret }, engine, options, external));
    if (shared !== undefined) started.reached(newHostPosition);
    if (joined?.tokenHash !== undefined) rememberToken(directory, joined.tokenHash);
    await hosts?.claim(opened);
    if (hosts !== undefined && host !== undefined && layout.control !== undefined) {
      group = await HostGroup.join({
        url: hosts.url,
        name: host.name,
        cluster: opened.file.cluster,
        layout,
        control: layout.control,
        market: controlled,
        supervisor: started,
        publish: (event) => {
          if (!isRequestEvent(event.event)) options.timeline(event, false);
          control?.publish(event);
        },
      });
    }
    const bootstrapFile = bootstrapFileOf(directory, opened.file, options.writeBootstrapFile);
    const cluster = {
      ...opened,
      bootstrapFile,
      localToken,
      ...settleTokens(directory, options.host, options.forgetsToken),
    };
    // Front-ends of older versions know only this token.
    if (cluster.tokenFile !== undefined && cluster.token !== undefined)
      writeSupervisorFile(directory, { ...running, localToken: cluster.token });
    const tokenHash = rememberedToken(directory);
    if (tokenHash !== undefined || options.forgetsToken) await hosts?.shareToken(tokenHash);
    started.configure(configsOf(settings, layout, cluster, group?.orders));
    if (engine !== "course") {
      replicas = new ReplicaChanges({
        directory,
        supervisor: started,
        file: opened.file,
        orders: layout.orders,
        keepLog: engine === "embedded",
        format: options.format,
        layOut: (id, orders) => layOutReplica(settings, layout, cluster, id, orders),
      });
      replicas.resume();
    }
    return { url, supervisor, cluster, layout, stop, close };
  } catch (error) {
    supervisor?.killAll();
    await stop();
    await close();
    throw error;
  }
}
