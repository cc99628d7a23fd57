/**
 * A simulated lease holder: a client outside the Raft group that caches what it reads, as a front-end does. It requests
 * a lease from the replica that it believes to be the leader. It counts the lease's duration from when it *sent* the
 * request, on a clock that runs slightly fast or slow. It acknowledges invalidations, and answers from its cache only
 * while its lease lasts. It surrenders its lease to a new leader that asks for that.
 */
import { Machine } from "../../lab/sim/machines/machine.ts";
import { assert, present } from "../../src/lib/assert.ts";
import { type FrontendId, frontendId, type Term } from "../../src/lib/units.ts";
import { leaseTimes } from "../../src/replication/raft/lease-times.ts";
import type { LogCluster } from "./cluster.ts";
import { LeaseSession } from "./lease-session.ts";

/** Each lease session remembers the send times of this many of its latest renewal requests. */
const rememberedRequestsMax = 64;
/** If a replica has granted no lease for this long, the holder stops assuming that it is the leader, and reconnects. */
const leaderSilenceMsMax = 150;
/** The share of a holder's runs in which it never surrenders, like a front-end of release 0.9. */
const oldRunShare = 0.1;

export class SimLeaseHolder {
  readonly machine: Machine;
  /** Identifies the current run of this holder in rosters. */
  frontend: FrontendId = frontendId(0);
  readonly #cluster: LogCluster;
  #surrenders = true;
  /** The newest term to whose leader this run has surrendered. */
  #minTerm = 0;
  /** The lease session in which renewals are currently requested from the presumed leader. */
  #requestedSession: LeaseSession | undefined;
  /**
   * The lease session that currently lets the holder answer from its cache. Its replica may no longer be the leader.
   */
  #liveSession: LeaseSession | undefined;
  #lastGrantAt = 0;
  #lastRequestId = 0;

  constructor(name: string, cluster: LogCluster, rate: number) {
    this.machine = new Machine(cluster.schedule, name, rate);
    this.#cluster = cluster;
  }

  /**
   * Whether the holder's lease is still valid, so that it would answer from its cache, even if it is currently paused.
   */
  get wouldAnswer(): boolean {
    return this.#liveSession !== undefined && this.machine.clock < this.#liveSession.expiresAt;
  }

  /** The holder's cache reflects all entries up to this index. */
  get acknowledgedIndex(): number {
    return present(this.#liveSession, "a session").acknowledgedIndex;
  }

  start(): void {
    this.machine.startProcess();
    this.frontend = frontendId(this.#cluster.newSession());
    this.#surrenders = !this.#cluster.schedule.chance(oldRunShare);
    this.#minTerm = 0;
    this.#scheduleRequest();
  }

  crash(): void {
    this.machine.endProcess();
    this.disconnect();
    this.#liveSession = undefined;
    this.#requestedSession = undefined;
  }

  /** Resets the holder's connections to the replica on the machine `from`, or to all replicas. */
  disconnect(from?: Machine): void {
    for (const session of [this.#liveSession, this.#requestedSession])
      if (from === undefined || session?.replica.machine === from) session?.close();
  }

  onSurrenderRequested(session: LeaseSession, term: Term): void {
    if (session.frontend !== this.frontend || !this.#surrenders) return;
    if (this.#cluster.broken !== "returns after its surrender") this.#minTerm = Math.max(this.#minTerm, term);
    const live = this.#liveSession;
    if (live !== undefined && live.term < term) {
      this.onSessionEnded(live);
      live.sendToLeader((server) => server.endSession(live));
    }
    session.sendToLeader((server) => server.onSurrendered(session, term));
  }

  onLeaseGranted(
    session: LeaseSession,
    request: number,
    remainingMs: number,
    start: number | undefined,
  ): void {
    const { clock, name } = this.machine;
    const { schedule, invariants, coverage, broken } = this.#cluster;
    const sentAt = session.sentAtByRequest.get(request);
    if (session !== this.#requestedSession || sentAt === undefined) return;
    if (session.term < this.#minTerm) {
      coverage.reached("a holder refused a lease of a term that it had surrendered");
      this.onSessionEnded(session);
      return;
    }
    this.#lastGrantAt = clock;
    session.acknowledgedIndex = Math.max(session.acknowledgedIndex, start ?? 0);
    const from = broken === "counts from the answer" ? clock : sentAt;
    session.expiresAt = Math.max(session.expiresAt, from + remainingMs);
    schedule.trace(() => `${name}: session ${session.id} lasts ${(session.expiresAt - clock).toFixed(1)} ms`);
    if (session === this.#liveSession || session.expiresAt <= clock) return;
    const former = this.#liveSession;
    this.#liveSession = session;
    former?.sendToLeader((server) => server.endSession(former));
    coverage.reached("a session began");
    invariants.checkHolderIsFresh(this);
  }

  onInvalidation(session: LeaseSession, index: number, before: number): void {
    if (session !== this.#liveSession && session !== this.#requestedSession) return;
    assert(before <= session.acknowledgedIndex, () => `${this.machine.name} misses what is before ${index}`);
    session.acknowledgedIndex = index;
    session.sendToLeader((server) => server.onAcknowledged(session, index));
  }

  onLeaseRecalled(session: LeaseSession): void {
    this.onSessionEnded(session);
    this.#cluster.coverage.reached("a session was recalled");
    session.sendToLeader((server) => server.endSession(session));
  }

  onSessionEnded(session: LeaseSession): void {
    if (session === this.#liveSession) this.#liveSession = undefined;
    if (session === this.#requestedSession) this.#requestedSession = undefined;
  }

  #scheduleRequest(): void {
    const { schedule } = this.#cluster;
    const ms = this.machine.toTrueMs(leaseTimes.renewEveryMs * (0.8 + 0.4 * schedule.random()));
    schedule.runOn(this.machine, ms, "timer", () => {
      this.#requestRenewal();
      this.#scheduleRequest();
    });
  }

  #requestRenewal(): void {
    const { clock } = this.machine;
    if (this.#liveSession !== undefined && !this.wouldAnswer) this.#onLeaseExpired(this.#liveSession);
    if (this.#requestedSession === undefined || clock - this.#lastGrantAt > leaderSilenceMsMax) {
      this.#requestedSession = this.#connect();
      this.#lastGrantAt = clock;
    }
    const session = this.#requestedSession;
    if (session === undefined) return;
    const request = ++this.#lastRequestId;
    session.sentAtByRequest.set(request, clock);
    session.sentAtByRequest.delete(request - rememberedRequestsMax);
    session.sendToLeader((server) => server.renew(session, request));
  }

  #onLeaseExpired(session: LeaseSession): void {
    this.onSessionEnded(session);
    const { replica } = session;
    const lease = replica.leads ? replica.running.leaderState?.leases.get(session.id) : undefined;
    if (lease !== undefined && lease.acknowledged < replica.running.log.lastIndex)
      this.#cluster.coverage.reached("a lease expired at its holder while entries waited for it");
    session.sendToLeader((server) => server.endSession(session));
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
