/**
 * `cluster.json`: the identity, market and replicas of a data directory. It is written when the cluster is created
 * and compared with the flags at every later start, because a replica that ran with another market would silently
 * give wrong answers. It is rewritten when a replica is added or removed. Which replicas are voting members is
 * decided by the replicated log alone.
 */
import { createHash } from "node:crypto";
import { formatHash, parseHash } from "../../../lib/hash128.ts";
import type { MarketDefinition } from "../../../market/definition/definition.ts";
import { definitionHash } from "../../../market/definition/definition-codec.ts";
import { definitionHead } from "../../../market/definition/definition-head.ts";
import type { Restoration } from "../../../protocol/restoration.ts";

/** The name of the file. */
export const clusterJson = "cluster.json";

/** The format version of the data directory. It is increased by changes that older versions would misread. */
export const dataFormat = 1;
/** The version for a large market, whose items are in a separate file that older versions do not know. */
export const largeDataFormat = 2;

const orderCounts: readonly number[] = [1, 3, 5];

/**
 * What replicates the market: the embedded log, a log on an external engine, or the unsafe published protocol for
 * teaching (lab/course).
 */
export const engines = ["embedded", "etcd", "postgres", "course"] as const;
export type Engine = (typeof engines)[number];

/** Whether the log is on an engine whose address has to be given at every start. */
export const isExternal = (engine: Engine): boolean => engine === "etcd" || engine === "postgres";

/** One order replica. Ids are never reused. */
export interface ReplicaRecord {
  readonly id: number;
  /**
   * `forming`: its directory is being created, and no process has run there. `joining`: its process runs, and it is
   * being added to the group. `leaving`: it is being removed from the group.
   */
  readonly standing: "forming" | "joining" | "member" | "leaving";
}

export interface HostIdentity {
  readonly name: string;
  /** The host's number, which determines the ids of its processes (processes/supervisor/data-directory/host-record.ts). */
  readonly number: number;
}

export interface ClusterFile {
  readonly format: typeof dataFormat | typeof largeDataFormat;
  /** A random id, checked on every connection, so that processes of different clusters never communicate. */
  readonly cluster: string;
  readonly engine: Engine;
  /** The number of replicas that the cluster was created with. */
  readonly orders: number;
  /** The current replicas. If absent, they are the initial replicas, with ids starting at 1. */
  readonly replicas?: readonly ReplicaRecord[];
  /** The lowest id that was never used. */
  readonly nextReplica?: number;
  /** This host's identity among the market's hosts. Present only if the log is on an external engine. */
  readonly host?: HostIdentity;
  /** One entry for each time that the market was restored from a backup, the oldest first. */
  readonly restorations?: readonly Restoration[];
  /** The market's definition, or for a large market only its head (market/definition/definition-head.ts). */
  readonly market: MarketDefinition;
  /** `marketHash(market)`, which detects manual changes. */
  readonly marketHash: string;
  /** If `market` is only a head: the `definitionHash` of the whole definition, as hexadecimal digits. */
  readonly definitionHash?: string;
}

export interface FileProblem {
  readonly path: string;
  readonly problem: string;
}

export type ParsedClusterFile =
  | { readonly kind: "valid"; readonly file: ClusterFile }
  | { readonly kind: "invalid"; readonly problems: readonly FileProblem[] };

export function replicasOf({ orders, replicas }: ClusterFile): readonly ReplicaRecord[] {
  return replicas ?? Array.from({ length: orders }, (_, i) => ({ id: i + 1, standing: "member" }));
}

export function nextReplicaOf({ orders, nextReplica }: ClusterFile): number {
  return nextReplica ?? orders + 1;
}

const replicaStandings: readonly unknown[] = ["forming", "joining", "member", "leaving"];

function isReplicaList(value: unknown): boolean {
  if (!Array.isArray(value) || value.length === 0) return false;
  return value.every(
    ({ id, standing }) => Number.isSafeInteger(id) && id > 0 && replicaStandings.includes(standing),
  );
}

function canonical(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(canonical);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).filter(([, inner]) => inner !== undefined);
  entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, inner]) => [key, canonical(inner)]));
}

/** A hash that does not depend on the order of fields. */
export function marketHash(market: unknown): string {
  return createHash("sha256")
    .update(JSON.stringify(canonical(market)))
    .digest("hex");
}

function formatProblem(format: unknown): string | undefined {
  if (format === dataFormat || format === largeDataFormat) return undefined;
  if (typeof format !== "number") return "must be a number";
  return `is ${format}, but this version of Bazaar supports formats up to ${largeDataFormat}; use the version that wrote it`;
}

/** Returns the parsed file, or all problems with their paths. */
export function parseClusterFile(text: string): ParsedClusterFile {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    const problem = `is not JSON: ${error instanceof Error ? error.message : String(error)}`;
    return { kind: "invalid", problems: [{ path: "(file)", problem }] };
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) {
    return { kind: "invalid", problems: [{ path: "(file)", problem: "must be a JSON object" }] };
  }
  const { format, cluster, engine, orders, market, marketHash: hash } = parsed as Record<string, unknown>;
  const problems: FileProblem[] = [];
  const add = (path: string, problem: string): number => problems.push({ path, problem });
  const formatError = formatProblem(format);
  if (formatError !== undefined) add("format", formatError);
  if (typeof cluster !== "string" || !/^[0-9a-f]{32}$/.test(cluster)) {
    add("cluster", "must be 32 hexadecimal digits");
  }
  if (!engines.some((one) => one === engine)) add("engine", `must be one of ${engines.join(", ")}`);
  if (typeof orders !== "number" || !orderCounts.includes(orders)) {
    add("orders", `must be one of ${orderCounts.join(", ")}`);
  }
  const { replicas, nextReplica } = parsed as Record<string, unknown>;
  if (replicas !== undefined && !isReplicaList(replicas))
    add("replicas", 'must be a list of replicas, each with "id" and "standing"');
  if (nextReplica !== undefined && !Number.isSafeInteger(nextReplica)) add("nextReplica", "must be a number");
  if (typeof hash !== "string" || !/^[0-9a-f]{64}$/.test(hash)) {
    add("marketHash", "must be 64 hexadecimal digits");
  }
  const { definitionHash: whole } = parsed as Record<string, unknown>;
  if (whole !== undefined && (typeof whole !== "string" || parseHash(whole) === undefined))
    add("definitionHash", "must be 32 hexadecimal digits");
  if (typeof market !== "object" || market === null) add("market", "must be a market's definition");
  else if (hash !== marketHash(market))
    add("market", "does not match marketHash: it was changed after the market was created");
  if (problems.length > 0) return { kind: "invalid", problems };
  // Every field was checked above. The hash shows that the market is the one that was validated when the file was written.
  return { kind: "valid", file: parsed as ClusterFile };
}

/** The differences between an existing cluster and the requested one, as text; empty if there are none. */
export function clusterDifferences(
  file: ClusterFile,
  requested: { readonly orders?: number; readonly market?: MarketDefinition; readonly engine?: Engine },
): readonly string[] {
  const differences: string[] = [];
  const { engine = "embedded" } = requested;
  if (engine !== file.engine) differences.push(`its log is "${file.engine}", and --log is "${engine}"`);
  const { length: orders } = replicasOf(file);
  if (requested.orders !== undefined && requested.orders !== orders) {
    differences.push(`it has ${orders} order replicas, and --orders says ${requested.orders}`);
  }
  if (requested.market !== undefined && !isMarketOf(file, requested.market)) {
    differences.push(...marketDifferences(file.market, definitionHead(requested.market)));
  }
  return differences;
}

/** Whether `market` is an edited version of the market that the cluster was created with. */
export function isEditedMarket(file: ClusterFile, market: MarketDefinition | undefined): boolean {
  return market !== undefined && market.name === file.market.name && !isMarketOf(file, market);
}

/** Whether the cluster was created with `market`, which is either a complete definition or the file's own `market` field. */
function isMarketOf(file: ClusterFile, market: MarketDefinition): boolean {
  const { items, itemCount } = file.market;
  if (file.definitionHash !== undefined && market.itemCount === undefined) {
    return formatHash(definitionHash(market)) === file.definitionHash;
  }
  // For a large market that was restored from a backup, only the head is known.
  const known = itemCount === undefined ? market : definitionHead(market, items.length);
  return marketHash(known) === file.marketHash;
}

function marketDifferences(ours: MarketDefinition, theirs: MarketDefinition): readonly string[] {
  if (ours.name !== theirs.name) {
    return [`it holds the market "${ours.name}", and --market says "${theirs.name}"`];
  }
  const keys = new Set([...Object.keys(ours), ...Object.keys(theirs)]) as Set<keyof MarketDefinition>;
  const differs = [...keys].filter((key) => marketHash([ours[key]]) !== marketHash([theirs[key]]));
  // If the heads are equal, the difference is in items after the head.
  const changed = new Set(differs.map((key) => (key === "itemCount" ? "items" : key)));
  if (changed.size === 0) changed.add("items");
  return Array.from(
    changed,
    (key) => `its market "${ours.name}" was created with different ${key} than the file in --market has`,
  );
}
