/**
 * Compares the state hashes of replicas. Pure functions. A replica's state at a given position never changes, so
 * hashes that were collected at different times can be compared.
 */
import type { ProcessRow } from "../../protocol/process.ts";

/** The hash of one replica's state at one position. */
export interface ReplicaHash {
  readonly name: string;
  readonly position: number;
  /** The state hash, as 32 hexadecimal digits. */
  readonly hash: string;
}

/**
 * Returns the state hashes that a replica has published. It publishes one every 1,024 commands, and keeps the last
 * sixteen.
 */
function publishedHashes({ name, hashes = [] }: ProcessRow): readonly ReplicaHash[] {
  return hashes.map((published) => ({ name, ...published }));
}

/** All state hashes in a replica's status. */
export function replicaHashesOf(status: ProcessRow): readonly ReplicaHash[] {
  const { name, position, stateHash } = status;
  const published = publishedHashes(status);
  if (position === undefined || stateHash === undefined) return published;
  return [...published, { name, position, hash: stateHash }];
}

export type StateComparison =
  /** There is no position for which every replica's hash is known. */
  | { readonly kind: "no-common-position" }
  | { readonly kind: "equal"; readonly position: number; readonly hash: string }
  | { readonly kind: "different"; readonly position: number; readonly hashes: readonly ReplicaHash[] };

/** The hashes grouped by position, the highest first. */
export function groupByPosition(
  reports: readonly ReplicaHash[],
): readonly (readonly [number, readonly ReplicaHash[]])[] {
  return [...Map.groupBy(reports, ({ position }) => position)].sort(([a], [b]) => b - a);
}

/**
 * Compares the state hashes of the replicas in `names`. The result is:
 * - `different` if two hashes at the same position differ;
 * - otherwise `equal`, with the highest position at which every replica has reported a hash;
 * - `no-common-position` if there is no such position.
 */
export function compareStates(names: readonly string[], reports: readonly ReplicaHash[]): StateComparison {
  let common: StateComparison = { kind: "no-common-position" };
  for (const [position, atPosition] of groupByPosition(reports)) {
    const [first] = atPosition;
    if (first === undefined) continue;
    if (atPosition.some(({ hash }) => hash !== first.hash)) {
      const perName = [...new Map(atPosition.map((report) => [report.name + report.hash, report])).values()];
      return { kind: "different", position, hashes: perName };
    }
    const seen = new Set(atPosition.map(({ name }) => name));
    if (common.kind === "no-common-position" && names.every((name) => seen.has(name))) {
      common = { kind: "equal", position, hash: first.hash };
    }
  }
  return common;
}

/**
 * Given state hashes at one position, returns the replicas whose hash differs from the majority's, or none if no hash
 * has a majority. `replicaCount` is the number of all replicas, including those without a hash at this position.
 */
export function minorityReplicas(
  hashes: readonly ReplicaHash[],
  replicaCount = hashes.length,
): readonly string[] {
  const holders = Map.groupBy(hashes, ({ hash }) => hash);
  const [majority] = [...holders].filter(([, reports]) => reports.length * 2 > replicaCount);
  return majority === undefined
    ? []
    : hashes.filter(({ hash }) => hash !== majority[0]).map(({ name }) => name);
}
