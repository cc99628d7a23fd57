/** A simulated order replica. Its disk outlives its processes. */
import type { ServiceAddress } from "../../../src/lib/net/address.ts";
import type { SimulatedReplica } from "../faults/nemesis.ts";
import { SimDisk } from "../machines/disk.ts";
import type { Machine } from "../machines/machine.ts";
import { mount } from "../modules/replica-disk.ts";
import type { SimProcess } from "../world/process.ts";

export class OrderReplica implements SimulatedReplica {
  readonly id: number;
  readonly process: SimProcess;
  readonly disk: SimDisk;
  /** A disk fault was injected that may end the process or prevent its start. */
  diskFailed = false;
  /**
   * Set if a fault has damaged the log in a way that the replica must detect at its next start. It is cleared when the
   * replica reports its recovery.
   */
  mustRecover = false;

  constructor({ id, name }: ServiceAddress, process: SimProcess) {
    this.id = id;
    this.process = process;
    this.disk = new SimDisk(process.machine, `/${name}`);
    // Make some disks much slower than others, so that entries are often durable on only some of the replicas.
    this.disk.times.latency.syncMs *= process.machine.schedule.pick([1, 1, 1, 1, 10, 40]);
    mount(this.disk);
  }

  get machine(): Machine {
    return this.process.machine;
  }

  get leads(): boolean {
    return this.process.running?.status().state === "leader";
  }
}
