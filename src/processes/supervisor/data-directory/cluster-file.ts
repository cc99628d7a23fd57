/**
 * `cluster.json` holds a data directory's cluster id, market definition and list of replicas. It is written when the
 * cluster is created. Every later start compares it with the flags, because a replica that ran with another market
 * definition would silently give wrong answers. It is rewritten when a replica is added or removed, but only the
 * replicated log decides which replicas are voting members.
 */
import { createHash } from "node:crypto";
import { formatHash, parseHash } from "../../../lib/hash128.ts";
import type { MarketDefinition } from "../../../market/definition/definition.ts";
import { definitionHash } from "../../../market/definition/definition-codec.ts";
import { definitionHead } from "../../../market/definition/definition-head.ts";
import { courseServers } from "../../../protocol/course.ts";
import { type DialectName, dialectNames } from "../../../protocol/dialects.ts";
import type { Restoration } from "../../../protocol/restoration.ts";

/** The name of the cluster file in the data directory. */
export const clusterJson = "cluster.json";

/** The format version of the data directory. It is increased by changes that older versions would misread. */
export const dataFormat = 1;
/**
 * The format version for a market with many initial items. They are stored in a separate file, which older versions of
 * Bazaar cannot read.
 */
export const largeDataFormat = 2;

const allowedReplicaCounts: readonly number[] = [1, 3, 5];

/**
 * The ways to replicate a market's log: embedded Raft, an external engine (etcd or PostgreSQL), or the course's unsafe
 * published protocol, for teaching (published/).
 */
export const engines = ["embedded", "etcd", "postgres", "course"] as const;
export type Engine = (typeof engines)[number];

/** Whether the log is kept in etcd or PostgreSQL, whose address must be given at every start. */
export const isExternalEngine = (engine: Engine): boolean => engine === "etcd" || engine === "postgres";

/** One order replica. Ids are never reused. */
export interface ReplicaRecord {
  readonly id: number;
  /**
   * The replica's stage in a membership change:
   * - `forming`: its directory is being created, and no process has run there.
   * - `joining`: its process runs, and it is being added to the Raft group.
   * - `leaving`: it is being removed from the Raft group.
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
  /** With the engine `course`, the published system whose protocol runs, if one was chosen. */
  readonly protocol?: DialectName;
  /** The number of replicas that the cluster was created with. */
  readonly orders: number;
  /** The current replicas. If absent, they are the initial replicas, with ids starting at 1. */
  readonly replicas?: readonly ReplicaRecord[];
  /** The id for the next replica that is added: the lowest one that was never used. */
  readonly nextReplica?: number;
  /** This host's identity among the market's hosts. Present only if the log is kept in etcd or PostgreSQL. */
  readonly host?: HostIdentity;
  /** One entry for each time that the market was restored from a backup, the oldest first. */
  readonly restorations?: readonly Restoration[];
  /** Set by `restore --staging`. Such a market never uses an archive. */
  readonly isStaging?: true;
  /**
   * The market's definition. For a market with many items, most of the items are left out
   * (market/definition/definition-head.ts).
   */
  readonly market: MarketDefinition;
  /** The hash of the `market` field, which detects manual edits. */
  readonly marketHash: string;
  /** The hash of the complete market definition, in hexadecimal. Present only if `market` omits items. */
  readonly definitionHash?: string;
}

export interface FileProblem {
  readonly path: string;
  readonly problem: string;
}

export type ParsedClusterFile =
  | { readonly kind: "valid"; readonly file: ClusterFile }
  | { readonly kind: "invalid"; readonly problems: readonly FileProblem[] };

/** The flag with which `up` chooses this cluster's protocol or engine. */
export const engineFlagOf = ({ engine, protocol }: ClusterFile): string =>
  protocol === undefined ? `--log ${engine}` : `--protocol ${protocol}`;

export function replicasOf({ orders, replicas }: ClusterFile): readonly ReplicaRecord[] {
  return replicas ?? Array.from({ length: orders }, (_, i) => ({ id: i + 1, standing: "member" }));
}

export function nextReplicaIdOf({ orders, nextReplica }: ClusterFile): number {
  return nextReplica ?? orders + 1;
}

const replicaStandings: readonly unknown[] = ["forming", "joining", "member", "leaving"];

function isReplicaList(value: unknown): boolean {
  if (!Array.isArray(value) || value.length === 0) return false;
  return value.every(
    ({ id, standing }) => Number.isSafeInteger(id) && id > 0 && replicaStandings.includes(standing),
  );
}

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).filter(([, inner]) => inner !== undefined);
  entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, inner]) => [key, withSortedKeys(inner)]));
}

/** Hashes a market definition, or a part of one, regardless of the order of its fields. */
export function marketHash(market: unknown): string {
  return createHash("sha256")
    .update(JSON.stringify(withSortedKeys(market)))
    .digest("hex");
}

function dataFormatProblem(format: unknown): string | undefined {
  if (format === dataFormat || format === largeDataFormat) return undefined;
  if (typeof format !== "number") return "must be a number";
  return `is ${format}, but this version of Bazaar supports formats up to ${largeDataFormat}; use the version that wrote it`;
}

/** Parses and validates the text of cluster.json. Returns the content, or every problem with the path of its field. */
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
  const formatError = dataFormatProblem(format);
  if (formatError !== undefined) add("format", formatError);
  if (typeof cluster !== "string" || !/^[0-9a-f]{32}$/.test(cluster)) {
    add("cluster", "must be 32 hexadecimal digits");
  }
  if (!engines.some((one) => one === engine)) add("engine", `must be one of ${engines.join(", ")}`);
  const { protocol } = parsed as Record<string, unknown>;
  const known = dialectNames.find((one) => one === protocol);
  if (protocol !== known) add("protocol", `must be one of ${dialectNames.join(", ")}`);
  if (![...allowedReplicaCounts, courseServers(known).orders].some((count) => count === orders)) {
    add("orders", `must be one of ${allowedReplicaCounts.join(", ")}`);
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
  // The cast is safe: the fields were checked above, and the matching hash shows that `market` is unchanged since it
  // was validated.
  return { kind: "valid", file: parsed as ClusterFile };
}

/**
 * Describes each way in which an existing cluster differs from what the flags request. Returns an empty list if they
 * match.
 */
export function clusterDifferences(
  file: ClusterFile,
  requested: { readonly orders?: number; readonly market?: MarketDefinition; readonly engine?: Engine },
): readonly string[] {
  const differences: string[] = [];
  const { engine = "embedded" } = requested;
  if (engine !== file.engine)
    differences.push(`its log is "${file.engine}", but the flags ask for "${engine}"`);
  const { length: orders } = replicasOf(file);
  if (requested.orders !== undefined && requested.orders !== orders) {
    differences.push(`it has ${orders} order replicas, and --orders says ${requested.orders}`);
  }
  if (requested.market !== undefined && !wasCreatedWithMarket(file, requested.market)) {
    differences.push(...marketDifferences(file.market, definitionHead(requested.market)));
  }
  return differences;
}

/** Whether `market` is an edited version of the market that the cluster was created with. */
export function isEditedMarket(file: ClusterFile, market: MarketDefinition | undefined): boolean {
  return market !== undefined && market.name === file.market.name && !wasCreatedWithMarket(file, market);
}

/** Whether the cluster was created with `market`, which is either a complete definition or the file's own `market` field. */
function wasCreatedWithMarket(file: ClusterFile, market: MarketDefinition): boolean {
  const { items, itemCount } = file.market;
  if (file.definitionHash !== undefined && market.itemCount === undefined) {
    return formatHash(definitionHash(market)) === file.definitionHash;
  }
  // A large market that was restored from a backup has no `definitionHash`. Compare only the part of the definition
  // that cluster.json holds: the settings and the first items.
  const known = itemCount === undefined ? market : definitionHead(market, items.length);
  return marketHash(known) === file.marketHash;
}

function marketDifferences(ours: MarketDefinition, theirs: MarketDefinition): readonly string[] {
  if (ours.name !== theirs.name) {
    return [`it holds the market "${ours.name}", and --market says "${theirs.name}"`];
  }
  const keys = new Set([...Object.keys(ours), ...Object.keys(theirs)]) as Set<keyof MarketDefinition>;
  const differs = [...keys].filter((key) => marketHash([ours[key]]) !== marketHash([theirs[key]]));
  // The definitions compared here have only their first items. If nothing differs in them, a later item must differ.
  const changed = new Set(differs.map((key) => (key === "itemCount" ? "items" : key)));
  if (changed.size === 0) changed.add("items");
  return Array.from(
    changed,
    (key) => `its market "${ours.name}" was created with different ${key} than the file in --market has`,
  );
}
