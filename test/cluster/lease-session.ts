/**
 * A lease session between a holder and one leadership of a replica, over a connection of its own. The connection keeps
 * the order of messages, and loses none while it lasts. A network partition only delays messages; a reset, or the end of
 * either side, loses them.
 */
import { Channel } from "../../lab/sim/machines/network.ts";
import type { LogCluster } from "./cluster.ts";
import type { SimHolder } from "./lease-holder.ts";
import type { LeaseServer } from "./lease-server.ts";
import type { SimReplica } from "./replica.ts";

export class LeaseSession {
  /** The id by which the Raft core knows the holder. It is never reused. */
  readonly id: number;
  readonly holder: SimHolder;
  readonly replica: SimReplica;
  /** Whether the leader has ever granted this session a lease. */
  wasGranted = false;
  /** The holder caches no state older than the entry with this index. */
  acknowledged = 0;
  /** The end of the lease by the holder's clock. */
  until = 0;
  /** When the holder sent its last requests, by its clock. */
  readonly sentAt = new Map<number, number>();
  readonly #cluster: LogCluster;
  readonly #incarnation: number;
  readonly #toLeader: Channel;
  readonly #toHolder: Channel;
  /** The connection was closed. Messages in transit arrive either all or not at all. */
  #closed: "in order" | "at once" | undefined;

  constructor(id: number, cluster: LogCluster, holder: SimHolder, replica: SimReplica) {
    this.id = id;
    this.#cluster = cluster;
    this.holder = holder;
    this.replica = replica;
    this.#incarnation = replica.incarnation;
    this.#toLeader = new Channel(holder.machine, replica.machine);
    this.#toHolder = new Channel(replica.machine, holder.machine);
  }

  /** Sends a message to the leader, which runs `act` when it arrives. */
  tellLeader(act: (server: LeaseServer) => void): void {
    if (this.#closed !== undefined) return;
    const { replica } = this;
    this.#cluster.network.carry(this.#toLeader, () => {
      if (this.#closed === "at once" || replica.incarnation !== this.#incarnation) return;
      replica.machine.deliver(() => act(replica.leaseServer), this.#toLeader);
    });
  }

  /** A replica that was paused between its decision and this call sends when it resumes. */
  tellHolder(act: (holder: SimHolder) => void): void {
    const { holder, replica } = this;
    const send = (): void => {
      if (this.#closed !== undefined) return;
      this.#cluster.network.carry(this.#toHolder, () => {
        if (this.#closed !== "at once") holder.machine.deliver(() => act(holder), this);
      });
    };
    replica.machine.deliver(send, this.#toHolder);
  }

  /** Close the connection. The leader is not told, because it would do nothing. */
  close(): void {
    if (this.#closed !== undefined) return;
    const { schedule, network, broken } = this.#cluster;
    const { holder, replica } = this;
    this.#closed = schedule.chance(0.5) ? "at once" : "in order";
    if (broken === "ends with its connection") replica.machine.deliver(() => replica.leaseServer.end(this));
    network.carry(this.#toHolder, () => holder.machine.deliver(() => holder.ended(this), this));
  }
}
