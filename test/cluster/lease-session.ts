/**
 * A lease session between a lease holder and one replica during one term as leader. It has its own simulated
 * connection, which delivers messages in order. A network partition only delays messages. They are lost only if the
 * connection is reset, or either side crashes.
 */
import { type Channel, openChannel } from "../../lab/sim/machines/network.ts";
import type { FrontendId } from "../../src/lib/units.ts";
import type { LogCluster } from "./cluster.ts";
import type { SimLeaseHolder } from "./lease-holder.ts";
import type { LeaseServer } from "./lease-server.ts";
import type { SimReplica } from "./replica.ts";

export class LeaseSession {
  /** The id by which the Raft core knows the holder. It is never reused. */
  readonly id: number;
  readonly holder: SimLeaseHolder;
  /** The run of the holder that opened this session. */
  readonly frontend: FrontendId;
  readonly replica: SimReplica;
  /** The term in which the lease was granted. */
  term = 0;
  /** Whether the leader has ever granted this session a lease. */
  wasGranted = false;
  /** The last log index that the holder has acknowledged. Its cache contains no state older than that entry. */
  acknowledgedIndex = 0;
  /** The time at which the lease expires, by the holder's clock. */
  expiresAt = 0;
  /** The send times of the holder's latest renewal requests, by its own clock, keyed by request number. */
  readonly sentAtByRequest = new Map<number, number>();
  readonly #cluster: LogCluster;
  readonly #incarnation: number;
  readonly #toLeader: Channel;
  readonly #toHolder: Channel;
  /**
   * Set once the connection is closed. With "in order", messages in transit still arrive; with "at once", they are
   * lost.
   */
  #closeMode: "in order" | "at once" | undefined;

  constructor(id: number, cluster: LogCluster, holder: SimLeaseHolder, replica: SimReplica) {
    this.id = id;
    this.#cluster = cluster;
    this.holder = holder;
    this.frontend = holder.frontend;
    this.replica = replica;
    this.#incarnation = replica.incarnation;
    this.#toLeader = openChannel(holder.machine, replica.machine);
    this.#toHolder = openChannel(replica.machine, holder.machine);
  }

  /** Sends a message to the leader, which runs `act` when it arrives. */
  sendToLeader(act: (server: LeaseServer) => void): void {
    if (this.#closeMode !== undefined) return;
    const { replica } = this;
    this.#cluster.network.carry(this.#toLeader, () => {
      if (this.#closeMode === "at once" || replica.incarnation !== this.#incarnation) return;
      replica.machine.deliver(() => act(replica.leaseServer), this.#toLeader);
    });
  }

  /**
   * Sends a message to the holder, which runs `act` when it arrives. If the replica is paused, it sends when it
   * resumes.
   */
  sendToHolder(act: (holder: SimLeaseHolder) => void): void {
    const { holder, replica } = this;
    const send = (): void => {
      if (this.#closeMode !== undefined) return;
      this.#cluster.network.carry(this.#toHolder, () => {
        if (this.#closeMode !== "at once") holder.machine.deliver(() => act(holder), this);
      });
    };
    replica.machine.deliver(send, this.#toHolder);
  }

  /**
   * Closes the connection. Only the holder is notified, because a correct leader does not react to a closed connection.
   */
  close(): void {
    if (this.#closeMode !== undefined) return;
    const { schedule, network, broken } = this.#cluster;
    const { holder, replica } = this;
    this.#closeMode = schedule.chance(0.5) ? "at once" : "in order";
    if (broken === "ends with its connection")
      replica.machine.deliver(() => replica.leaseServer.endSession(this));
    network.carry(this.#toHolder, () => holder.machine.deliver(() => holder.onSessionEnded(this), this));
  }
}
