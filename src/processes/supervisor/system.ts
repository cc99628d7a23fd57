/**
 * Implements `up`: starts and stops the market of a data directory. All checks run before anything is started or
 * changed. For a new cluster, the processes are spawned while its files are still being created, because starting Node
 * is the slowest step.
 */

import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import { type Address, formatAddress } from "../../lib/net/address.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { courseServers, defaultCourseProtocol } from "../../protocol/course.ts";
import type { Sample } from "../../protocol/metrics.ts";
import { isRequestEvent } from "../../protocol/request-events.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { quarantineStore } from "../../storage/sqlite/file/damage.ts";
import type { DirectoryLock } from "../../storage/sqlite/file/directory-lock.ts";
import {
  buildProcessConfigs,
  type ConfiguredCluster,
  type Layout,
  type LayoutOptions,
  planLayout,
  planReplica,
  requireListenAddresses,
} from "./children/layout.ts";
import { openFilesMax } from "./children/open-files.ts";
import { Supervisor } from "./children/supervisor.ts";
import { ControlServer } from "./control/control-server.ts";
import { resolveTokens, storedTokenHash, storeTokenHash } from "./data-directory/access-token.ts";
import { type HostIdentity, replicasOf } from "./data-directory/cluster-file.ts";
import {
  bootstrapFileName,
  containsCluster,
  createCluster,
  ensureBootstrapFile,
  type FileWriters,
  isBeingRestored,
  joinCluster,
  type OpenedCluster,
  prepareDirectory,
  type RequestedCluster,
  readCluster,
  refuseInterruptedCreation,
  replicaIds,
  requireSameItems,
  warmUpFolder,
} from "./data-directory/data-directory.ts";
import { lockDataDirectory, waitForEarlierProcesses } from "./data-directory/data-directory-lock.ts";
import { DiskMonitor, diskSamples, measureDisk } from "./data-directory/disk-usage.ts";
import { HighestPosition, newHostPosition } from "./data-directory/highest-position.ts";
import { refuseIfSetAside } from "./data-directory/successor.ts";
import {
  chooseSocketPath,
  removeSupervisorFile,
  writeSupervisorFile,
} from "./data-directory/supervisor-file.ts";
import { HostGroup } from "./hosts/host-group.ts";
import { requireHostNotRunning } from "./hosts/host-identity.ts";
import type { FirstStart, HostSetup } from "./hosts/host-setup.ts";
import type { ArchiveWitness } from "./hosts/leader-eligibility.ts";
import { limitsWithinOpenFileLimit, PublicPort } from "./public-port.ts";
import { type ControlledMarket, handleControlRequest } from "./requests/control-requests.ts";
import { ReplicaChanges, removeUnfinishedReplicas } from "./requests/replica-changes.ts";
import { StoreRepair } from "./requests/store-repair.ts";

export interface SystemOptions extends LayoutOptions, FileWriters {
  readonly requested: Omit<RequestedCluster, "engine">;
  /** The market definition for a new cluster if the flags specify none. */
  readonly defaultMarket: MarketDefinition;
  /**
   * Throws if the command-line flags conflict with `market`, which is the existing market or the one to be created. It
   * is called before anything is started.
   */
  readonly requireMarketFitsFlags: (market: MarketDefinition) => void;
  /**
   * Decides whether the market `name` may start, and throws if not. Without `cluster` it is about to be created, and may
   * be restored instead. Called with the data directory locked, before any local replica runs.
   */
  readonly decide: (name: string, host: HostIdentity | undefined, cluster?: OpenedCluster) => Promise<void>;
  /**
   * Called if `decide` has restored the market. Throws if the flags do not suit it, and returns `requested.market` with
   * the restored market's defaults instead of a new one's.
   */
  readonly checkRestored: () => Promise<MarketDefinition | undefined>;
  /**
   * Whether `decide` can redo an interrupted restore. If not, the market refuses to start in a
   * data directory that has one.
   */
  readonly restores: boolean;
  /** The effective settings of this start. They are recorded so that the subcommand `config` can show them. */
  readonly settings: readonly EffectiveSetting[];
  /** Whether `--no-token` was given, which discards the token of an earlier start. */
  readonly forgetsToken: boolean;
  /** Receives the events of the market. `isOwn` is true if the event happened on this host. */
  readonly timeline: (event: TimelineEvent, isOwn: boolean) => void;
  /** Called if the running host must stop with an error, which `message` explains. */
  readonly fail: (message: string) => void;
  /** Coordinates this host with the other hosts. It is set only if the log is stored in etcd or PostgreSQL. */
  readonly hosts?: HostSetup | undefined;
  /** Set if `hosts` is, and the market restores itself from its archive. */
  readonly witness?: ((cluster: OpenedCluster) => ReturnType<ArchiveWitness>) | undefined;
}

export interface RunningSystem {
  /** The URL of the public port for clients on this machine. */
  readonly url: string;
  readonly supervisor: Supervisor;
  readonly cluster: ConfiguredCluster;
  readonly layout: Layout;
  /** Stops all processes, front-ends first. It may be called more than once. */
  stop(): Promise<void>;
  /** Call this after `stop`: closes the control socket and unlocks the directory. */
  close(): Promise<void>;
}

/** The number of order replicas of a new cluster if none is requested. */
const defaultReplicaCount = 3;

/** The cluster that this start will open, join or create. */
interface ClusterPlan {
  /** The cluster that already exists in the data directory, if any. */
  readonly existing: OpenedCluster | undefined;
  /**
   * This host's new identity, and the existing market to join, if any. Set only on the host's first start, and only if
   * the log is in etcd or PostgreSQL.
   */
  readonly firstStart: FirstStart | undefined;
  readonly market: MarketDefinition;
  /** This host's identity, if the log is stored in etcd or PostgreSQL. */
  readonly host: HostIdentity | undefined;
  /** The ids of this host's replicas. */
  readonly ids: readonly number[];
  readonly secret: string;
}

/**
 * Owns all resources that were opened during startup, so that a failed start and a normal stop release them in the same
 * way.
 */
class SystemResources {
  supervisor: Supervisor | undefined;
  control: ControlServer | undefined;
  publicPort: PublicPort | undefined;
  replicas: ReplicaChanges | undefined;
  group: HostGroup | undefined;
  readonly disk: DiskMonitor;
  readonly #options: SystemOptions;
  readonly #lock: DirectoryLock;
  #stopped: Promise<void> | undefined;

  constructor(options: SystemOptions, lock: DirectoryLock) {
    this.#options = options;
    this.#lock = lock;
    this.disk = new DiskMonitor(
      () => measureDisk(options.directory),
      () => performance.now(),
    );
  }

  async stop(): Promise<void> {
    this.disk.close();
    this.#options.certificates?.close();
    this.publicPort?.close();
    this.replicas?.close();
    this.group?.recovery.close();
    this.#stopped ??= this.supervisor?.stop();
    await this.#stopped;
    await this.group?.close();
    this.group = undefined;
  }

  async close(): Promise<void> {
    if (this.control !== undefined) {
      await this.control.close();
      removeSupervisorFile(this.#options.directory, this.control.path);
    }
    this.#lock.release();
  }
}

/** The values that the remaining startup steps share, once the cluster and the ports have been chosen. */
interface StartupContext {
  readonly options: SystemOptions;
  readonly plan: ClusterPlan;
  readonly layout: Layout;
  readonly resources: SystemResources;
}

/**
 * Starts the market, or throws `CommandFailure`. The callback `down` is called when a user runs the `down` subcommand,
 * and must stop the market.
 */
export async function startSystem(options: SystemOptions, down: () => Promise<void>): Promise<RunningSystem> {
  const { directory, requested, defaultMarket, hosts } = options;
  if (!containsCluster(directory)) {
    // For a new cluster, check the flags and the port first, so that a refused start leaves no files behind, not even a
    // lock. For an existing cluster, the lock is checked before the port, because the same market may already be
    // running on that port.
    options.requireMarketFitsFlags(requested.market ?? defaultMarket);
    await requireListenAddresses(options);
  }
  if (!(options.restores && isBeingRestored(directory))) prepareDirectory(directory);
  const resources = new SystemResources(options, await lockDataDirectory(directory));
  try {
    refuseIfSetAside(directory);
    const plan = await planCluster(options);
    const outside = plan.host && (await hosts?.resolveInterHostAddress(plan.host, plan.secret));
    const optionsWithAddress = { ...options, outside };
    const layout = await planLayout(optionsWithAddress, plan.ids);
    return await launchMarket({ options: optionsWithAddress, plan, layout, resources }, down);
  } catch (error) {
    resources.supervisor?.killAll();
    await resources.stop();
    await resources.close();
    throw error;
  }
}

/** Finds out which cluster to start, runs the caller's checks on it, and cleans up after an earlier start. */
async function planCluster(options: SystemOptions): Promise<ClusterPlan> {
  const { directory, engine, requested, defaultMarket, hosts } = options;
  let found = readCluster(directory, { ...requested, engine });
  if (hosts !== undefined && found?.file.host !== undefined)
    await requireHostNotRunning(hosts.url, found.file.host.name, found.file.cluster);
  const firstStart = found === undefined ? await hosts?.prepareFirstStart() : undefined;
  if (found === undefined && (firstStart?.shared === undefined || firstStart.resumesCreation)) {
    if (requested.market === undefined) refuseInterruptedCreation(directory, defaultMarket);
    await options.decide((requested.market ?? defaultMarket).name, firstStart?.host);
    const market = containsCluster(directory) ? await options.checkRestored() : undefined;
    found = readCluster(directory, { ...requested, engine, ...(market && { market }) });
  }
  if (firstStart?.resumesCreation) requireSameItems(firstStart.shared, requested.market);
  const existing = found && { ...found, file: removeUnfinishedReplicas(directory, found.file) };
  const market = (existing?.file ?? firstStart?.shared)?.market ?? requested.market ?? defaultMarket;
  options.requireMarketFitsFlags(market);
  const usualCount =
    engine === "course" ? courseServers(options.runSettings.protocol).orders : defaultReplicaCount;
  const count = requested.orders ?? (firstStart?.shared === undefined ? usualCount : 1);
  const host = existing?.file.host ?? firstStart?.host;
  const ids = existing ? replicasOf(existing.file).map(({ id }) => id) : replicaIds(count, host);
  if (existing !== undefined) {
    await waitForEarlierProcesses(directory, ids);
    rmSync(join(directory, warmUpFolder), { recursive: true, force: true, maxRetries: 3 });
  }
  const secret = existing?.secret ?? firstStart?.secret ?? randomBytes(32).toString("hex");
  const file = existing?.file ?? (firstStart?.shared && { ...firstStart.shared, replicas: [] });
  if (file !== undefined) await options.decide(market.name, host, { file, secret });
  return { existing, firstStart, market, host, ids, secret };
}

/** Starts the processes, opens the data directory while they load, and then sends them their configuration. */
async function launchMarket(startup: StartupContext, down: () => Promise<void>): Promise<RunningSystem> {
  const { options, layout, resources } = startup;
  const { directory } = options;
  resources.publicPort = await openPublicPort(layout);
  const supervisor = startSupervisor(startup);
  const repairs = new StoreRepair(supervisor, (name) => quarantineStore(join(directory, name))?.file);
  const controlledMarket = (): ControlledMarket => ({
    supervisor,
    repairs,
    replicas: resources.replicas,
    stop: down,
  });
  const control = await openControlServer(startup, controlledMarket);
  resources.control = control;

  const url = urlOf(layout.publicAddress, options.certificates === undefined ? "http" : "https");
  const localToken = randomBytes(24).toString("base64url");
  saveSupervisorFile(startup, control, url, localToken);

  const opened = await openCluster(startup, supervisor);
  resources.group = await joinHostGroup(startup, opened, controlledMarket);
  const cluster = {
    ...opened,
    bootstrapFile: ensureBootstrapFile(directory, opened.file, options.writeBootstrapFile),
    localToken,
    ...resolveTokens(directory, options.host, options.forgetsToken),
    tokenHash: storedTokenHash(directory),
  };
  const { tokenHash } = cluster;
  if (tokenHash !== undefined || options.forgetsToken) await options.hosts?.shareToken(tokenHash);

  supervisor.configure(buildProcessConfigs(options, layout, cluster, resources.group?.orders));
  if (options.engine !== "course") resumeReplicaChanges(startup, supervisor, cluster);
  return {
    url,
    supervisor,
    cluster,
    layout,
    stop: () => resources.stop(),
    close: () => resources.close(),
  };
}

/**
 * Opens the addresses on which the supervisor accepts connections and hands them to front-ends. If there is only one
 * front-end, it listens on the public address itself (children/kept-port.ts).
 */
async function openPublicPort({
  frontends,
  publicAddress,
  plainAddress,
}: Layout): Promise<PublicPort | undefined> {
  const addresses = [
    ...(frontends.length > 1 ? [publicAddress] : []),
    ...(plainAddress ? [plainAddress] : []),
  ];
  return addresses.length > 0
    ? await PublicPort.open(addresses, limitsWithinOpenFileLimit(openFilesMax()))
    : undefined;
}

/** Spawns the processes, which then wait for their configuration. */
function startSupervisor({ options, plan, layout, resources }: StartupContext): Supervisor {
  const { directory, engine, certificates } = options;
  const { market, host } = plan;
  const { disk, publicPort } = resources;
  const { protocol = defaultCourseProtocol } = options.runSettings;
  const course = {
    protocol,
    isLeaderless: !courseServers(protocol).hasLeader,
    externalTiers: layout.externalTiers,
  };
  const supervisor = new Supervisor(
    { ...market, engine, ...(engine === "course" && course) },
    layout.run,
    layout.plans,
    new HighestPosition(directory),
    (event) => {
      if (!isRequestEvent(event.event)) options.timeline(event, true);
      resources.control?.publish(event);
      resources.group?.publish(event);
    },
  );
  resources.supervisor = supervisor;
  supervisor.gauges = {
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
  publicPort?.serve(supervisor.connectionTargets);
  certificates?.watch({
    use: (certificate) => supervisor.setCertificate(certificate),
    warn: (message) => supervisor.setCertificateProblem(message),
  });
  return supervisor;
}

/** Opens the socket through which the subcommands control the market. */
function openControlServer(
  { options, resources }: StartupContext,
  market: () => ControlledMarket,
): Promise<ControlServer> {
  return ControlServer.open(chooseSocketPath(options.directory), {
    watched: (level) => {
      market().supervisor.setWatched(level);
      resources.group?.setWatched(level);
    },
    request: (request) => resources.group?.request(request) ?? handleControlRequest(market(), request),
  });
}

function urlOf({ host, port }: Address, scheme: "http" | "https"): string {
  if (host === "0.0.0.0" || host === "::") return `${scheme}://127.0.0.1:${port}`;
  return `${scheme}://${formatAddress({ host, port })}`;
}

/** Writes the file that tells the subcommands how to reach this market. */
function saveSupervisorFile(
  { options, layout }: StartupContext,
  control: ControlServer,
  url: string,
  localToken: string,
): void {
  const { plainAddress } = layout;
  writeSupervisorFile(options.directory, {
    pid: process.pid,
    run: layout.run,
    socket: control.path,
    settings: options.settings,
    ...(plainAddress === undefined ? { url } : { url: urlOf(plainAddress, "http"), publicUrl: url }),
    localToken,
  });
}

/** Returns the existing cluster. If the data directory has none, joins the cluster of other hosts or creates a new one. */
async function openCluster(
  { options, plan }: StartupContext,
  supervisor: Supervisor,
): Promise<OpenedCluster> {
  const { directory, engine, hosts } = options;
  const { existing, firstStart, market, host, ids, secret } = plan;
  const { protocol } = options.runSettings;
  const shared = firstStart?.shared;
  const external = host && hosts && { host, beginLog: (cluster: string) => hosts.beginLog(cluster) };
  const opened =
    existing ??
    (shared !== undefined && host !== undefined
      ? await joinCluster(directory, shared, { orders: ids.length, secret, host }, options)
      : await createCluster(
          directory,
          market,
          { orders: ids.length, secret, protocol },
          engine,
          options,
          external,
        ));
  if (!firstStart?.resumesCreation && shared !== undefined) supervisor.recordReachedPosition(newHostPosition);
  if (firstStart?.resumesCreation && shared?.definitionHash !== undefined && options.requested.market)
    options.writeBootstrapFile(join(directory, bootstrapFileName), options.requested.market);
  if (firstStart?.tokenHash !== undefined) storeTokenHash(directory, firstStart.tokenHash);
  await hosts?.recordLogOwner(opened);
  return opened;
}

/**
 * Connects to the supervisors of the market's other hosts. A market has other hosts only if its log is stored in etcd
 * or PostgreSQL.
 */
async function joinHostGroup(
  { options, plan, layout, resources }: StartupContext,
  opened: OpenedCluster,
  market: () => ControlledMarket,
): Promise<HostGroup | undefined> {
  if (options.hosts === undefined || plan.host === undefined || layout.control === undefined)
    return undefined;
  return await HostGroup.join({
    url: options.hosts.url,
    name: plan.host.name,
    cluster: opened.file.cluster,
    layout,
    control: layout.control,
    market,
    supervisor: market().supervisor,
    areHostsDisposable: options.restores,
    fail: options.fail,
    deployment: { data: options.directory, archive: options.runSettings.archive?.location },
    witness: options.witness?.bind(undefined, opened),
    publish: (event) => {
      if (!isRequestEvent(event.event)) options.timeline(event, false);
      resources.control?.publish(event);
    },
  });
}

/**
 * Enables adding and removing replicas. If the market was stopped in the middle of such a membership change, continues
 * it.
 */
function resumeReplicaChanges(
  { options, layout, resources }: StartupContext,
  supervisor: Supervisor,
  cluster: ConfiguredCluster,
): void {
  const { directory, engine } = options;
  resources.replicas = new ReplicaChanges({
    directory,
    supervisor,
    file: cluster.file,
    orders: layout.orders,
    usesEmbeddedLog: engine === "embedded",
    format: options.format,
    layOut: (id, orders) => planReplica(options, layout, cluster, id, orders),
  });
  resources.replicas.resume();
}
