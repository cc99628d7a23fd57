/** Plans the processes that one start of a market runs: their names, ports, commands and configurations. */

import { randomBytes } from "node:crypto";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { present } from "../../../lib/assert.ts";
import { programFolder } from "../../../lib/module-url.ts";
import type { Address, SecureAddress, ServiceAddress } from "../../../lib/net/address.ts";
import { internalHost, PortAllocator, type PortRange } from "../../../lib/net/port-blocks.ts";
import { seededRandom } from "../../../lib/random.ts";
import { builtinMarkets } from "../../../market/definition/builtin-markets.ts";
import type { ArchiveConfig } from "../../../protocol/archive.ts";
import {
  type CourseAddresses,
  type CourseConfig,
  courseCacheEntries,
  defaultCourseProtocol,
  type TierAddress,
} from "../../../protocol/course.ts";
import type { DialectName } from "../../../protocol/dialects.ts";
import type { OrderConfig, ProcessConfig } from "../../../protocol/process.ts";
import { isLoopback, type Tokens } from "../data-directory/access-token.ts";
import type { CertificateFiles } from "../data-directory/certificate-files.ts";
import type { Engine } from "../data-directory/cluster-file.ts";
import { type OpenedCluster, orderReplicaName } from "../data-directory/data-directory.ts";
import { firstProcessIdOfHost } from "../data-directory/host-record.ts";
import type { Child } from "./child.ts";
import { type HostOutput, ProcessLog } from "./process-log.ts";
import { requirePublicPort, requireTierAddress } from "./public-port-failure.ts";
import type { ProcessPlan } from "./supervised-process.ts";

/**
 * V8 lets the young generation of a busy process grow to several hundred megabytes. This limit keeps a replica's memory
 * constant. With half this size, the objects of batched orders survive minor collections, and those orders take 10 %
 * more CPU time.
 */
const youngGenerationFlag = "--max-semi-space-size=16";
/**
 * Limits V8 to one helper thread. By default each process has four threads that compile and collect garbage, and it
 * pauses until all four have finished a collection. With six processes on a busy machine, one of those threads is often
 * waiting for a CPU.
 */
const singleHelperThreadFlags = ["--v8-pool-size=1", "--no-parallel-scavenge"];
/**
 * Disables V8's memory reducer. It compacts the heap on a timer that fires in all replicas at once, which with 100,000
 * items stops orders for about 100 ms. Ordinary collections still free memory.
 */
const noMemoryReducerFlag = "--no-memory-reducer";
/** Suppresses Node's warning that its function for stripping types is experimental. See lib/threads/start-thread.ts. */
const noExperimentalWarningFlag = "--disable-warning=ExperimentalWarning";
const launcherPath = fileURLToPath(new URL("bin/bazaar.mjs", programFolder));

/** Settings that are not stored in the data directory and may differ at each start. */
export interface RunSettings {
  readonly frontends: number;
  readonly catalogs: number;
  /** The number of replies that each front-end caches. 0 disables the cache, and `undefined` selects the default. */
  readonly cache: number | undefined;
  readonly dialect: DialectName | undefined;
  /** With `--log course`, the published system whose protocol runs. It is stored when the market is created. */
  readonly protocol?: DialectName | undefined;
  /** With a published protocol, whether the tiers answer exactly as the original's do. */
  readonly isExact?: boolean;
  /** Whether callers need the market's access token to place orders of type `sell`. */
  readonly guardsSells: boolean;
  readonly allowedOrigins: readonly string[];
  readonly keepAliveMs: number;
  readonly hasAccessLog: boolean;
  readonly logsCustomers: boolean;
  readonly exportsTraces: boolean;
  /** The values of the features' settings (lib/command-line/setting.ts), by their keys. */
  readonly settings: object;
  /** The minimum amount of log that compaction keeps. See `OrderConfig`. */
  readonly keptLogBytes: number;
  readonly segmentBytes: number;
  readonly archive?: ArchiveConfig | undefined;
}

/** Starts a role in the supervisor's process. `directory` is the data directory. */
export type StartInSupervisorProcess = (plan: ProcessPlan, directory: string) => Child;

export interface LayoutOptions {
  /** The data directory. */
  readonly directory: string;
  readonly host: string;
  /** The public port. 0 selects any free port. */
  readonly port: number;
  /** If set, the front-ends use TLS. */
  readonly certificates?: CertificateFiles | undefined;
  readonly engine: Engine;
  /** The address of the etcd or PostgreSQL server that stores the log, if one is used. */
  readonly engineUrl?: string | undefined;
  /** How the market's other hosts reach this host, and this host's number in the market. */
  readonly outside?: InterHostAddress | undefined;
  /** The ports for the addresses of `outside`, if the operator has fixed them. */
  readonly interHostPorts?: PortRange | undefined;
  /** With a published protocol, the contents of `--addresses`. `host` and `port` are then those of its front-end. */
  readonly addresses?: CourseAddresses | undefined;
  readonly runSettings: RunSettings;
  readonly output: HostOutput;
  /** If set, the market is standalone, and its roles are started with this function. */
  readonly startInline?: StartInSupervisorProcess | undefined;
}

export interface InterHostAddress {
  readonly address: string;
  /** The encryption key of the connections between hosts. */
  readonly key: string;
  readonly hostNumber: number;
}

export interface Layout {
  readonly run: string;
  /** These allocate ports for replicas that are added later: `ports` on this host, and `outsidePorts` for other hosts. */
  readonly ports: PortAllocator;
  readonly outsidePorts: PortAllocator;
  readonly publicAddress: Address;
  /**
   * Set only with TLS: a loopback address that serves plain HTTP to the subcommands and the console. They cannot use
   * TLS, because the certificate names the market's public host and may be self-signed.
   */
  readonly plainAddress: Address | undefined;
  readonly orders: readonly ServiceAddress[];
  readonly catalogs: readonly ServiceAddress[];
  /**
   * A single front-end listens on the public address itself, which stays open while it restarts (kept-port.ts). If
   * there are several, each has an internal address of its own.
   */
  readonly frontends: readonly ServiceAddress[];
  /**
   * `outside` has the addresses at which other hosts reach this host's order replicas, by replica name. `control` is
   * the address at which they reach this supervisor.
   */
  readonly outside: Map<string, SecureAddress>;
  readonly control: SecureAddress | undefined;
  readonly plans: readonly ProcessPlan[];
  /** The tiers that the user runs. They have addresses above, but no plans. */
  readonly externalTiers: readonly TierAddress[];
}

/** Throws `CommandFailure` if the public port, or an address that the address file gives to our tiers, is not available. */
export async function requireListenAddresses({ host, port, addresses }: LayoutOptions): Promise<void> {
  if (addresses === undefined) return await requirePublicPort(host, port);
  for (const tier of addresses.tiers) if (!tier.isExternal) await requireTierAddress(tier);
}

/** Plans all processes, given the ids of the order replicas. Throws `CommandFailure` if the public port is not available. */
export async function planLayout(options: LayoutOptions, replicas: readonly number[]): Promise<Layout> {
  const { directory, host, runSettings } = options;
  const random = seededRandom(randomBytes(6).readUIntBE(0, 6));
  const ports = new PortAllocator(random);
  const outsidePorts = options.interHostPorts ? new PortAllocator(random, options.interHostPorts) : ports;
  await requireListenAddresses(options);
  const publicAddress = { host, port: options.port || (await ports.choose(host)) };
  const services = async (ids: readonly number[], role: string): Promise<readonly ServiceAddress[]> => {
    const made: ServiceAddress[] = [];
    for (const id of ids) {
      const name = `${role}-${id}`;
      const fixed = options.addresses?.tiers.find((tier) => tier.name === name);
      made.push(
        fixed ?? { id, name, host: internalHost, port: await ports.choose(internalHost, publicAddress.port) },
      );
    }
    return made;
  };
  const firstId = firstProcessIdOfHost(options.outside?.hostNumber ?? 1);
  const upTo = (count: number): readonly number[] => Array.from({ length: count }, (_, i) => firstId + i);
  const orders = await services(replicas, "order");
  const catalogs = await services(upTo(runSettings.catalogs), "catalog");
  const frontends =
    runSettings.frontends === 1
      ? [{ id: firstId, name: `frontend-${firstId}`, ...publicAddress }]
      : await services(upTo(runSettings.frontends), "frontend");
  const plainAddress = options.certificates && {
    host: internalHost,
    port: await ports.choose(internalHost, publicAddress.port),
  };
  const run = randomBytes(8).toString("hex");
  const outside = new Map<string, SecureAddress>();
  for (const { name } of orders) {
    const address = await allocateInterHostAddress(options, outsidePorts, run);
    if (address !== undefined) outside.set(name, address);
  }
  const control = await allocateInterHostAddress(options, outsidePorts, run);
  mkdirSync(join(directory, "logs"), { recursive: true, mode: 0o700 });
  const externalTiers = options.addresses?.tiers.filter(({ isExternal }) => isExternal) ?? [];
  const plan = (role: ProcessPlan["role"], all: readonly ServiceAddress[]): readonly ProcessPlan[] =>
    all
      .filter(({ name }) => !externalTiers.some((tier) => tier.name === name))
      .map((service) => planProcess(options, run, role, service));
  const plans = [...plan("order", orders), ...plan("catalog", catalogs), ...plan("frontend", frontends)];
  const addresses = { publicAddress, plainAddress, orders, catalogs, frontends, outside, control };
  return { run, ports, outsidePorts, ...addresses, plans, externalTiers };
}

/** Allocates an address at which other hosts can connect. Returns `undefined` if the market has a single host. */
async function allocateInterHostAddress(
  { outside, port }: LayoutOptions,
  ports: PortAllocator,
  run: string,
): Promise<SecureAddress | undefined> {
  if (outside === undefined) return undefined;
  const { address: host, key } = outside;
  return { host, port: await ports.choose(host, port), key, run };
}

function planProcess(
  { directory, engine, output, startInline }: LayoutOptions,
  run: string,
  role: ProcessPlan["role"],
  service: ServiceAddress,
): ProcessPlan {
  const { name } = service;
  const program = [
    process.execPath,
    youngGenerationFlag,
    ...singleHelperThreadFlags,
    noMemoryReducerFlag,
    noExperimentalWarningFlag,
    launcherPath,
  ];
  const kind = ["process", "--role", role, "--log", engine];
  const identity = ["--name", name, "--data", directory, "--run", run];
  const log = new ProcessLog(join(directory, "logs", `${name}.log`), name, output);
  const plan = { ...service, role, run, command: [...program, ...kind, ...identity], log };
  return startInline === undefined ? plan : { ...plan, inline: () => startInline(plan, directory) };
}

/**
 * The contents of the opened data directory, plus the tokens and other configuration that the market's processes need.
 */
export interface ConfiguredCluster extends OpenedCluster, Tokens {
  /** The stored hash of the last BAZAAR_TOKEN. */
  readonly tokenHash?: string | undefined;
  /** The token with which subcommands on this machine authenticate. See `FrontendConfig`. */
  readonly localToken?: string;
  /** For a new market with many initial items: the file that contains the commands to create it. */
  readonly bootstrapFile: string | undefined;
}

/** Plans an additional order replica on a free port. `orders` lists the existing replicas. */
export async function planReplica(
  options: LayoutOptions,
  { run, ports, outsidePorts, publicAddress, outside: outsides }: Layout,
  cluster: ConfiguredCluster,
  id: number,
  orders: readonly ServiceAddress[],
): Promise<{ readonly address: ServiceAddress; readonly plan: ProcessPlan; readonly config: OrderConfig }> {
  const port = await ports.choose(internalHost, publicAddress.port);
  const address = { id, name: orderReplicaName(id), host: internalHost, port };
  const outside = await allocateInterHostAddress(options, outsidePorts, run);
  if (outside !== undefined) outsides.set(address.name, outside);
  const config = orderConfig(options, cluster, [...orders, address], address, outside);
  return { address, plan: planProcess(options, run, "order", address), config };
}

function orderConfig(
  { directory, engineUrl, startInline, runSettings: { keptLogBytes, segmentBytes, archive } }: LayoutOptions,
  { file: { cluster, market }, bootstrapFile, tokenHash }: ConfiguredCluster,
  orders: readonly ServiceAddress[],
  { id, name }: ServiceAddress,
  outside: Address | undefined,
): OrderConfig {
  const metadata = { market: market.name, ...(tokenHash && { tokenHash }) };
  const archiving = archive && { archive: { ...archive, metadata } };
  const own = { directory: join(directory, name), keptLogBytes, segmentBytes, ...archiving };
  const bootstrap = bootstrapFile === undefined ? { market } : { founding: bootstrapFile };
  const log = {
    ...(engineUrl !== undefined && { engine: engineUrl }),
    ...(outside !== undefined && { outside }),
  };
  return {
    role: "order",
    name,
    id,
    cluster,
    orders,
    ...own,
    ...bootstrap,
    ...log,
    ...(startInline && { isStandalone: true }),
  };
}

/** Builds the configuration of every process on this host. `remoteReplicas` lists the order replicas of other hosts. */
export function buildProcessConfigs(
  options: LayoutOptions,
  layout: Layout,
  configured: ConfiguredCluster,
  remoteReplicas: readonly ServiceAddress[] = [],
): readonly ProcessConfig[] {
  if (options.engine === "course") {
    const { directory, runSettings, addresses = { tiers: layout.plans } } = options;
    const all = buildCourseConfigs(directory, runSettings, addresses, configured.file);
    return all.filter(({ name }) => layout.plans.some((plan) => plan.name === name));
  }
  const { catalogs, frontends, outside, plainAddress } = layout;
  const orders = [...layout.orders, ...remoteReplicas];
  const { cache, dialect, guardsSells, settings, allowedOrigins, keepAliveMs, hasAccessLog } =
    options.runSettings;
  const { token, earlierTokenHash, localToken, secret, file } = configured;
  const start = {
    directory: options.directory,
    run: Number.parseInt(layout.run.slice(0, 12), 16),
    isPublic: !isLoopback(layout.publicAddress.host),
  };
  const { cluster, restorations } = file;
  const market = { ...file.market, items: [] };
  const listen = ({ host, port }: ServiceAddress): Address => ({ host, port });
  return [
    ...layout.orders.map((service) => ({
      ...orderConfig(options, configured, orders, service, outside.get(service.name)),
      isCommonStart: true,
    })),
    ...catalogs.map((service): ProcessConfig => {
      const { id, name } = service;
      return { role: "catalog", name, id, cluster, orders, listen: listen(service) };
    }),
    ...frontends.map((service): ProcessConfig => {
      const { id, name } = service;
      const reached = { orders, catalogs, listen: listen(service) };
      // With several hosts, a refused connection is better, because the load balancer then tries another host at once.
      const sharesPort =
        frontends.length === 1 && options.startInline === undefined && options.outside === undefined;
      const served = { market, cache, guardsSells, allowedOrigins, keepAliveMs, hasAccessLog, secret };
      return {
        ...settings,
        ...{ role: "frontend" as const, name, id, cluster, ...reached, ...served, ...start },
        ...(options.runSettings.logsCustomers && { logsCustomers: true }),
        ...(options.runSettings.exportsTraces && { exportsTraces: true }),
        ...(sharesPort && { sharesPort }),
        ...(localToken !== undefined && { localToken }),
        ...(plainAddress !== undefined && { tls: { plainPort: plainAddress.port } }),
        ...(dialect !== undefined && { dialect }),
        ...(token !== undefined && { token }),
        ...(earlierTokenHash !== undefined && { earlierTokenHash }),
        ...(restorations !== undefined && { restorations }),
      };
    }),
  ];
}

/** Builds the configurations of all tiers of a published protocol (published/). */
export function buildCourseConfigs(
  directory: string,
  settings: Pick<RunSettings, "cache" | "dialect" | "protocol" | "isExact">,
  { tiers, redis }: CourseAddresses,
  { cluster, market: stored }: Pick<OpenedCluster["file"], "cluster" | "market">,
): readonly CourseConfig[] {
  const { dialect, isExact, protocol = defaultCourseProtocol } = settings;
  // The original Asterix has no maximum stock. That of `stocks` is Bazaar's own, whereas a market file's is the user's choice.
  const { maxQuantity: _, ...unlimited } = stored;
  const isOriginal =
    isExact && protocol === "asterix" && isDeepStrictEqual(stored, builtinMarkets.get("stocks"));
  const market = isOriginal ? unlimited : stored;
  const cache = settings.cache ?? courseCacheEntries(protocol, isExact);
  const addressesOf = (role: TierAddress["role"]): readonly ServiceAddress[] =>
    tiers.filter((tier) => tier.role === role).map(({ id, name, host, port }) => ({ id, name, host, port }));
  const [orders, catalogs] = [addressesOf("order"), addressesOf("catalog")];
  const frontend = present(addressesOf("frontend")[0], "the front-end");
  const timesDirectory = join(directory, "times");
  const common = {
    log: "course",
    protocol,
    isExact,
    cluster,
    orders,
    catalogs,
    market,
    cache,
    timesDirectory,
  } as const;
  return tiers.map(({ role, name, id }) =>
    role === "frontend"
      ? { ...common, role, name, id, listen: frontend, ...(dialect && { dialect }), ...(redis && { redis }) }
      : { ...common, role, name, id, frontend, directory: join(directory, name) },
  );
}
