/**
 * Whether the replicas of this host should lead, judged by what the running hosts announce. Pure. The engine alone decides
 * who does lead, so a wrong verdict costs a change of leader and never a promise.
 */
import type { HostRecord } from "../data-directory/host-record.ts";

/** Clocks that differ by more contradict each other. They are compared to within about two seconds. */
export const clockToleranceMs = 5_000;

/** `offsetsMs`: how far the clock of each other running host is ahead of this one's. */
export function isClockContradicted(offsetsMs: readonly number[]): boolean {
  const agree = (a: number, b: number): boolean => Math.abs(a - b) <= clockToleranceMs;
  const against = offsetsMs.filter((offset) => !agree(offset, 0));
  return against.some(
    (one) => 2 * against.filter((other) => agree(one, other)).length > offsetsMs.length + 1,
  );
}

/** All hosts that run, this one included. */
type Hosts = readonly Pick<HostRecord, "reaches" | "candidates">[];

const reachedBy = (id: number, hosts: Hosts): number =>
  hosts.filter(({ reaches }) => reaches?.includes(id)).length;

/** Whether more hosts reach some other replica that could lead. */
export function isPoorlyReached(replica: number, hosts: Hosts): boolean {
  return hosts.some(({ candidates = [] }) =>
    candidates.some((id) => reachedBy(id, hosts) > reachedBy(replica, hosts)),
  );
}

/** Whether a replica that is not among `own` could lead, and as many hosts reach it as any of those. */
export function hasSuccessor(own: readonly number[], hosts: Hosts): boolean {
  const needed = Math.max(0, ...own.map((id) => reachedBy(id, hosts)));
  return hosts.some(({ candidates = [] }) =>
    candidates.some((id) => !own.includes(id) && reachedBy(id, hosts) >= needed),
  );
}
