/**
 * A simulated machine for unit tests. Virtual time advances whenever Node has nothing else to do, so a test can simply
 * await simulated operations. After the await, the test continues as code of the machine's process. Only the most
 * recently created machine in a test file runs.
 */
import { after } from "node:test";
import { enterWorld } from "../modules/clock.ts";
import { mount, unmountAll } from "../modules/replica-disk.ts";
import { SimDisk } from "./disk.ts";
import { Machine } from "./machine.ts";
import { Network } from "./network.ts";
import { Schedule } from "./schedule.ts";

let activeMachine: OneMachine | undefined;
after(() => {
  activeMachine = undefined;
});

export class OneMachine {
  readonly schedule: Schedule;
  readonly machine: Machine;
  readonly disk: SimDisk;

  constructor(seed = 1) {
    this.schedule = new Schedule(seed);
    this.machine = new Machine(this.schedule, "order-1");
    this.machine.startProcess();
    this.disk = new SimDisk(this.machine, "/order-1");
    enterWorld(new Network(this.schedule));
    unmountAll();
    mount(this.disk);
    activeMachine = this;
    void this.#run();
  }

  async #run(): Promise<void> {
    while (activeMachine === this) {
      await this.schedule.run(this.schedule.now + 1);
      // Test code that runs between two events counts as code of this machine's process.
      this.schedule.machine = this.machine;
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Runs `act` as an event of the machine's process. After awaiting it, the test continues as code of that process. */
  run<T>(act: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.schedule.runOn(this.machine, 0, "input", () => void act().then(resolve, reject));
    });
  }

  advanceTime(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.schedule.runOn(this.machine, ms, "timer", resolve);
    });
  }

  /** Crashes the machine's process, with a power failure if `how` says so, and starts a new process. */
  crash(how: "die" | "losePower" = "die"): void {
    this.machine.endProcess();
    this.disk[how]();
    this.machine.startProcess();
    this.disk.start();
  }
}
