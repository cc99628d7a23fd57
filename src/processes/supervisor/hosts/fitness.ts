/**
 * Pure functions that judge from the running hosts' records whether this host's replicas are fit to lead. Only the
 * external engine (etcd or PostgreSQL) decides who actually leads, so a wrong judgement can cause a change of leader,
 * but cannot break a guarantee.
 */
import type { HostRecord } from "../data-directory/host-record.ts";

/** Two clocks disagree if they differ by more than this. Offsets are measured with an accuracy of about two seconds. */
export const clockToleranceMs = 5_000;

/**
 * Whether a majority of the running hosts agree with each other on a time that differs from this host's clock.
 * `offsetsMs` says how far each other host's clock is ahead of this host's.
 */
export function isClockOutlier(offsetsMs: readonly number[]): boolean {
  const agree = (a: number, b: number): boolean => Math.abs(a - b) <= clockToleranceMs;
  const against = offsetsMs.filter((offset) => !agree(offset, 0));
  return against.some(
    (one) => 2 * against.filter((other) => agree(one, other)).length > offsetsMs.length + 1,
  );
}

/** The records of all running hosts, including this one. */
type RunningHostRecords = readonly Pick<HostRecord, "reaches" | "candidates">[];

const countHostsReaching = (id: number, hosts: RunningHostRecords): number =>
  hosts.filter(({ reaches }) => reaches?.includes(id)).length;

/** Whether another replica that could lead is reachable from more hosts than `replica` is. */
export function hasBetterConnectedCandidate(replica: number, hosts: RunningHostRecords): boolean {
  return hosts.some(({ candidates = [] }) =>
    candidates.some((id) => countHostsReaching(id, hosts) > countHostsReaching(replica, hosts)),
  );
}

/**
 * Whether a replica on another host could take over as leader. It must be reachable from at least as many hosts as each
 * of this host's replicas (`own`).
 */
export function hasSuccessor(own: readonly number[], hosts: RunningHostRecords): boolean {
  const needed = Math.max(0, ...own.map((id) => countHostsReaching(id, hosts)));
  return hosts.some(({ candidates = [] }) =>
    candidates.some((id) => !own.includes(id) && countHostsReaching(id, hosts) >= needed),
  );
}
