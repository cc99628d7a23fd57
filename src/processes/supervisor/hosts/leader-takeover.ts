/**
 * Lets a new host take the lead from one that it cannot reach. Some platforms isolate their containers from each other,
 * and stop the old one only once the new one is ready, for which it needs a leader.
 *
 * Hosts do not fight: a run tries to take over only until it has reached a leader, and the deposed host gives way even
 * after a crash.
 *
 * One host never deposes two that reach each other. The deposed name cannot take over until it has stopped cleanly, or been
 * absent for two minutes. A takeover is also announced, because a busy leader could win every compare-and-swap.
 */
import type { ProcessRow } from "../../../protocol/process.ts";
import type { HostRecord } from "../data-directory/host-record.ts";
import type { KnownHost } from "./host-registry.ts";

/** The leader's host must leave requests unanswered for this many consecutive syncs. */
const unreachableRoundsMin = 5;
/** A deposed host's name that returns after this long belongs to a new deploy, and not to a restart. */
const takeoverKeptMs = 2 * 60_000;

type OwnRecord = Omit<HostRecord, "beat">;
export type ReplicaView = Pick<ProcessRow, "id" | "leader" | "position">;

/** Returns the running host that has the replica with this id. */
export const hostOfReplica = (id: number | undefined, others: readonly KnownHost[]): KnownHost | undefined =>
  others.find(({ record, isCurrent }) => isCurrent && record.orders.some((each) => each.id === id));

/**
 * Whether another host has taken the lead from this one, and is still able to lead and out of reach. This host's
 * replicas then lead only as a last resort, so a leader resigns even if it writes too fast for the takeover to get through.
 */
export function isDeposed({ name, reaches }: OwnRecord, others: readonly KnownHost[]): boolean {
  return others.some(
    ({ record: { claimedFrom, candidates }, isCurrent }) =>
      isCurrent && claimedFrom === name && candidates?.some((id) => !reaches?.includes(id)),
  );
}

export class LeaderTakeover {
  readonly #answers: (host: KnownHost) => Promise<boolean>;
  #hasReachedLeader = false;
  #unreachable: { readonly host: string | undefined; rounds: number } = { host: undefined, rounds: 0 };
  #deposed: { readonly name: string; seenAt: number } | undefined;

  /** `answers` sends a direct request to a host. */
  constructor(answers: (host: KnownHost) => Promise<boolean>) {
    this.#answers = answers;
  }

  /** The name of the host from which this one has taken the lead. */
  get from(): string | undefined {
    return this.#deposed?.name;
  }

  /** Returns the id of the replica that should take the lead now, if any. Call it after each sync. */
  evaluate(
    self: OwnRecord,
    others: readonly KnownHost[],
    replicas: readonly ReplicaView[],
    isFit: (id: number) => boolean,
  ): number | undefined {
    const now = performance.now();
    if (this.#deposed !== undefined) {
      const host = others.find(({ record }) => record.name === this.from);
      // A clean stop ends the deploy, so the next host of that name is a new one.
      if (host?.isUp) this.#deposed.seenAt = now;
      else if (host?.record.isStopped || now - this.#deposed.seenAt > takeoverKeptMs)
        this.#deposed = undefined;
    }
    if (this.#hasReachedLeader) return undefined;
    const leads = replicas.some(({ id, leader }) => leader === id);
    // A pause of the unreachable leader may have handed over the lead before the takeover was due.
    const { host: name, rounds } = this.#unreachable;
    if (leads && name !== undefined && rounds > 0) this.#deposed = { name, seenAt: now };
    this.#hasReachedLeader = leads || replicas.some(({ leader = 0 }) => self.reaches?.includes(leader));
    if (this.#hasReachedLeader) return undefined;
    const replica = replicas.find(({ id }) => isFit(id) && self.candidates?.includes(id));
    const host = hostOfReplica(replica?.leader, others);
    if (host?.record.name !== this.#unreachable.host)
      this.#unreachable = { host: host?.record.name, rounds: 0 };
    if (host === undefined) return undefined;
    void this.#answers(host).then((isAnswered) => {
      if (isAnswered) this.#unreachable.rounds = 0;
    });
    if (++this.#unreachable.rounds < unreachableRoundsMin) return undefined;
    if ((replica?.position ?? 0) < (host.record.highestPosition ?? 0)) return undefined;
    this.#deposed = { name: host.record.name, seenAt: now };
    return replica?.id;
  }
}
