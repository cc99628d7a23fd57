/** Simulated clients that propose log entries and send reads to the replicas during a simulated run. */

import type { LogCluster } from "./cluster.ts";
import type { SimReplica } from "./replica.ts";

const largePayloadBuffer = new ArrayBuffer(4 * 1024 * 1024);

export class Clients {
  readonly #cluster: LogCluster;
  readonly #largePayloadChance: number;
  readonly #readsFromDeposedLeaders: boolean;
  #lastReadId = 0;
  #stopped = false;

  /** With `readsLate`, clients send reads only to deposed leaders that still believe they lead. */
  constructor(cluster: LogCluster, readsLate: boolean) {
    this.#cluster = cluster;
    this.#readsFromDeposedLeaders = readsLate;
    this.#largePayloadChance = cluster.schedule.pick([0, 0, 0.3]);
  }

  get haveStopped(): boolean {
    return this.#stopped;
  }

  start(): void {
    const { schedule } = this.#cluster;
    const everyMs = schedule.pick([3, 15, 60]);
    const act = () => {
      if (this.#stopped) return;
      const replica = this.#pickReplica();
      const replaced = this.#readsFromDeposedLeaders ? this.#findDeposedLeader() : undefined;
      if (replaced !== undefined) this.read(replaced);
      else if (!this.#readsFromDeposedLeaders && schedule.chance(0.3)) this.read(replica);
      else this.propose(replica);
      schedule.after(schedule.random() * 2 * everyMs, act);
    };
    schedule.after(everyMs, act);
  }

  stop(): void {
    this.#stopped = true;
  }

  propose(replica: SimReplica): void {
    const { schedule } = this.#cluster;
    const length = schedule.chance(this.#largePayloadChance)
      ? schedule.between(1, largePayloadBuffer.byteLength)
      : schedule.between(1, 40);
    replica.handle({ kind: "propose", payload: new Uint8Array(largePayloadBuffer, 0, length) });
  }

  read(replica: SimReplica): void {
    replica.read(++this.#lastReadId);
  }

  /**
   * Finds a deposed leader: a replica that believes it leads, while a leader of a later term has committed more
   * entries.
   */
  #findDeposedLeader(): SimReplica | undefined {
    const leaders = this.#cluster.replicas.filter((replica) => replica.leads);
    return leaders.find(({ running }) =>
      leaders.some((other) => other.running.term > running.term && other.running.commit > running.commit),
    );
  }

  /**
   * Picks the replica for the next request: usually one that believes it leads (there may be several), otherwise any.
   */
  #pickReplica(): SimReplica {
    const { schedule, replicas } = this.#cluster;
    const leaders = replicas.filter((replica) => replica.leads);
    return schedule.pick(leaders.length > 0 && schedule.chance(0.9) ? leaders : replicas);
  }
}
