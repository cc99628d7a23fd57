/**
 * A simulated lease holder: a client outside the Raft group that caches what it reads, as a front-end does. It requests
 * a lease from the replica that it believes to be the leader. It counts the lease's duration from when it *sent* the
 * request, on a clock that runs slightly fast or slow. It acknowledges invalidations, and answers from its cache only
 * while its lease lasts.
 */
import { Machine } from "../../lab/sim/machines/machine.ts";
import { assert, present } from "../../src/lib/assert.ts";
import { leaseTimes } from "../../src/replication/raft/lease-times.ts";
import type { LogCluster } from "./cluster.ts";
import { LeaseSession } from "./lease-session.ts";

/** Each lease session remembers the send times of this many of its latest renewal requests. */
const requestsKept = 64;
/** If a replica has granted no lease for this long, the holder stops assuming that it is the leader, and reconnects. */
const unansweredMs = 150;

export class SimHolder {
  readonly machine: Machine;
  readonly #cluster: LogCluster;
  /** The lease session in which renewals are currently requested from the presumed leader. */
  #requested: LeaseSession | undefined;
  /**
   * The lease session that currently lets the holder answer from its cache. Its replica may no longer be the leader.
   */
  #live: LeaseSession | undefined;
  #answeredAt = 0;
  #requests = 0;

  constructor(name: string, cluster: LogCluster, rate: number) {
    this.machine = new Machine(cluster.schedule, { name, rate });
    this.#cluster = cluster;
  }

  /**
   * Whether the holder's lease is still valid, so that it would answer from its cache, even if it is currently paused.
   */
  get wouldAnswer(): boolean {
    return this.#live !== undefined && this.machine.clock < this.#live.until;
  }

  /** The holder's cache reflects all entries up to this index. */
  get floor(): number {
    return present(this.#live, "a session").acknowledged;
  }

  start(): void {
    this.machine.begin();
    this.#scheduleRequest();
  }

  crash(): void {
    this.machine.end();
    this.disconnect();
    this.#live = undefined;
    this.#requested = undefined;
  }

  /** Resets the holder's connections to the replicas. */
  disconnect(): void {
    this.#live?.close();
    this.#requested?.close();
  }

  granted(session: LeaseSession, request: number, remainingMs: number, start: number | undefined): void {
    const { clock, name } = this.machine;
    const { schedule, invariants, coverage, broken } = this.#cluster;
    const sentAt = session.sentAt.get(request);
    if (session !== this.#requested || sentAt === undefined) return;
    this.#answeredAt = clock;
    session.acknowledged = Math.max(session.acknowledged, start ?? 0);
    const from = broken === "counts from the answer" ? clock : sentAt;
    session.until = Math.max(session.until, from + remainingMs);
    schedule.trace(() => `${name}: session ${session.id} lasts ${(session.until - clock).toFixed(1)} ms`);
    if (session === this.#live || session.until <= clock) return;
    const former = this.#live;
    this.#live = session;
    former?.tellLeader((server) => server.end(former));
    coverage.reached("a session began");
    invariants.mayAnswer(this);
  }

  invalidated(session: LeaseSession, index: number, before: number): void {
    if (session !== this.#live && session !== this.#requested) return;
    assert(before <= session.acknowledged, () => `${this.machine.name} misses what is before ${index}`);
    session.acknowledged = index;
    session.tellLeader((server) => server.acknowledged(session, index));
  }

  recalled(session: LeaseSession): void {
    this.ended(session);
    this.#cluster.coverage.reached("a session was recalled");
    session.tellLeader((server) => server.end(session));
  }

  ended(session: LeaseSession): void {
    if (session === this.#live) this.#live = undefined;
    if (session === this.#requested) this.#requested = undefined;
  }

  #scheduleRequest(): void {
    const { schedule } = this.#cluster;
    const ms = this.machine.trueMs(leaseTimes.renewEveryMs * (0.8 + 0.4 * schedule.random()));
    schedule.runOn(this.machine, ms, "timer", () => {
      this.#request();
      this.#scheduleRequest();
    });
  }

  #request(): void {
    const { clock } = this.machine;
    if (this.#live !== undefined && !this.wouldAnswer) this.#expired(this.#live);
    if (this.#requested === undefined || clock - this.#answeredAt > unansweredMs) {
      this.#requested = this.#connect();
      this.#answeredAt = clock;
    }
    const session = this.#requested;
    if (session === undefined) return;
    const request = ++this.#requests;
    session.sentAt.set(request, clock);
    session.sentAt.delete(request - requestsKept);
    session.tellLeader((server) => server.renew(session, request));
  }

  #expired(session: LeaseSession): void {
    this.ended(session);
    const { replica } = session;
    const lease = replica.leads ? replica.running.leaderState?.leases.get(session.id) : undefined;
    if (lease !== undefined && lease.acknowledged < replica.running.log.lastIndex)
      this.#cluster.coverage.reached("a lease expired at its holder while entries waited for it");
    session.tellLeader((server) => server.end(session));
  }

  /**
   * Opens a lease session, usually with a replica that believes it leads. Returns `undefined` if that replica is
   * unreachable.
   */
  #connect(): LeaseSession | undefined {
    const { schedule, network, replicas } = this.#cluster;
    const leaders = replicas.filter(({ leads }) => leads);
    const replica = schedule.pick(leaders.length > 0 && schedule.chance(0.7) ? leaders : replicas);
    const { machine } = replica;
    if (!machine.isRunning || network.isCut(this.machine, machine) || network.isCut(machine, this.machine))
      return undefined;
    const session = new LeaseSession(this.#cluster.newSession(), this.#cluster, this, replica);
    replica.sessions.add(session);
    return session;
  }
}
