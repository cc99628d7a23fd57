/**
 * Jepsen's nemesis: injects faults into a simulated system from a seed. The seed decides their kinds, their frequency,
 * and whether they strike at the moments where they do the most harm. The kinds are in common-faults.ts and
 * market-faults.ts.
 */

import type { DiskTimes } from "../machines/disk-times.ts";
import type { Machine } from "../machines/machine.ts";
import type { Network } from "../machines/network.ts";
import type { Schedule } from "../machines/schedule.ts";
import type { Coverage } from "../world/coverage.ts";

/** A machine with a disk that takes part in consensus. */
export interface SimulatedReplica {
  readonly machine: Machine;
  readonly disk: {
    readonly times: DiskTimes;
    /** Ends the disk's hangs, and restores its normal speed. */
    recover(): void;
  };
  /** Whether the replica believes that it is the leader. */
  readonly leads: boolean;
}

/** What the nemesis needs of the system that it disturbs. */
export interface SimulatedSystem {
  readonly schedule: Schedule;
  readonly network: Network;
  readonly coverage: Coverage;
  /** The machines of all processes that exist now. */
  readonly machines: readonly Machine[];
  readonly replicas: readonly SimulatedReplica[];
  /** End the machine's process between two events. */
  kill(machine: Machine): void;
  /** Start the machine's process, unless it runs already or should not run. */
  start(machine: Machine): void;
}

/** A kind of fault. `machine`: the target, if the fault affects a single machine. */
export type Fault = (nemesis: Nemesis, machine: Machine) => void;

export interface FaultProfile {
  /** Faults are drawn uniformly from this list; a fault that is listed twice is twice as likely. */
  readonly faults: readonly Fault[];
  /** Average interval between faults. */
  readonly everyMs: number;
  /** Multiplies the duration of faults; 1 if a history takes minutes. */
  readonly duration?: number;
  /** Probability that a fault for all processes really affects all, and not only one. */
  readonly all: number;
  /** The target of the next fault; any machine by default. */
  readonly target?: () => Machine;
}

export class Nemesis {
  readonly system: SimulatedSystem;
  readonly profile: FaultProfile;
  isOver = true;

  constructor(system: SimulatedSystem, profile: FaultProfile) {
    this.system = system;
    this.profile = profile;
  }

  start(): void {
    this.isOver = false;
    this.#scheduleNext();
  }

  /** End all faults: restart or resume every process, heal the network, and let the disks work. */
  end(): void {
    this.isOver = true;
    const { network, replicas, machines } = this.system;
    network.reset();
    for (const { disk } of replicas) disk.recover();
    for (const machine of machines) this.#restart(machine);
  }

  #scheduleNext(): void {
    const { schedule } = this.system;
    this.later(schedule.random() * 2 * this.profile.everyMs, () => {
      this.inject(schedule.pick(this.profile.faults), this.#target());
      this.#scheduleNext();
    });
  }

  #target(): Machine {
    return this.profile.target?.() ?? this.system.schedule.pick(this.system.machines);
  }

  /** Inject a fault soon, with this probability, because something just happened that it may harm. */
  strike(chance: number, target: () => Machine = () => this.#target(), withinMs = 3): void {
    const { schedule } = this.system;
    if (this.isOver || chance === 0 || !schedule.chance(chance)) return;
    this.later(schedule.random() * withinMs, () => this.inject(schedule.pick(this.profile.faults), target()));
  }

  inject(fault: Fault, machine: Machine): void {
    this.system.schedule.trace(() => `== ${fault.name} (${machine.name})`);
    fault(this, machine);
  }

  /** Runs later, unless the fault phase is over by then. */
  later(ms: number, act: () => void): void {
    this.system.schedule.after(ms, () => {
      if (!this.isOver) act();
    });
  }

  /** Draws a duration whose upper bound is a random one of the arguments. */
  durationMs(...most: readonly number[]): number {
    const { schedule } = this.system;
    return schedule.random() * schedule.pick(most) * (this.profile.duration ?? 1);
  }

  kill(machine: Machine, downMs = this.durationMs(10, 300, 3_000)): void {
    if (!machine.isRunning) return;
    this.system.coverage.reached("a process was killed");
    this.system.kill(machine);
    this.restartAfter(machine, downMs);
  }

  pause(machine: Machine, ms = this.durationMs(50, 300, 1_500, 8_000)): void {
    if (!machine.isRunning || machine.isPaused) return;
    this.system.coverage.reached("a process was paused");
    const { generation } = machine;
    machine.pause();
    this.system.schedule.after(ms, () => {
      if (machine.generation === generation) machine.resume();
    });
  }

  restartAfter(machine: Machine, ms: number): void {
    const { generation } = machine;
    this.system.schedule.after(ms, () => {
      if (machine.generation === generation) this.#restart(machine);
    });
  }

  #restart(machine: Machine): void {
    machine.resume();
    machine.hasPower = true;
    this.system.start(machine);
  }
}
