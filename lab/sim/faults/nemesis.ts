/**
 * The fault injector, called a nemesis as in Jepsen. The run's seed decides which kinds of faults it injects, how
 * often, and whether it aims them at the moments where they do the most harm. The kinds are defined in common-faults.ts
 * and market-faults.ts.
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

/** The interface through which the fault injector (`Nemesis`) acts on a simulated system. */
export interface SimulatedSystem {
  readonly schedule: Schedule;
  readonly network: Network;
  readonly coverage: Coverage;
  /** The machines of all processes that exist now. */
  readonly machines: readonly Machine[];
  readonly replicas: readonly SimulatedReplica[];
  /** Kills the machine's process. The kill takes effect between two simulated events, never in the middle of one. */
  kill(machine: Machine): void;
  /** Start the machine's process, unless it runs already or should not run. */
  start(machine: Machine): void;
}

/** A function that injects one kind of fault. `machine` is the target, if the fault affects a single machine. */
export type Fault = (nemesis: Nemesis, machine: Machine) => void;

export interface FaultProfile {
  /** Faults are drawn uniformly from this list; a fault that is listed twice is twice as likely. */
  readonly faults: readonly Fault[];
  /** Average interval between faults. */
  readonly everyMs: number;
  /** A factor for the duration of faults. The default, 1, suits runs that simulate minutes. */
  readonly duration?: number;
  /** The probability that the fault "kill all" really kills all processes. Otherwise it kills only one. */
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
    this.#scheduleNextFault();
  }

  /** End all faults: restart or resume every process, heal the network, and let the disks work. */
  end(): void {
    this.isOver = true;
    const { network, replicas, machines } = this.system;
    network.reset();
    for (const { disk } of replicas) disk.recover();
    for (const machine of machines) this.#restart(machine);
  }

  #scheduleNextFault(): void {
    const { schedule } = this.system;
    this.later(schedule.random() * 2 * this.profile.everyMs, () => {
      this.inject(schedule.pick(this.profile.faults), this.#pickTarget());
      this.#scheduleNextFault();
    });
  }

  #pickTarget(): Machine {
    return this.profile.target?.() ?? this.system.schedule.pick(this.system.machines);
  }

  /**
   * With probability `chance`, injects a random fault within the next `withinMs`. Callers use it right after an event
   * that a fault is likely to harm, such as an order.
   */
  maybeInjectSoon(chance: number, target: () => Machine = () => this.#pickTarget(), withinMs = 3): void {
    const { schedule } = this.system;
    if (this.isOver || chance === 0 || !schedule.chance(chance)) return;
    this.later(schedule.random() * withinMs, () => this.inject(schedule.pick(this.profile.faults), target()));
  }

  inject(fault: Fault, machine: Machine): void {
    this.system.schedule.trace(() => `== ${fault.name} (${machine.name})`);
    fault(this, machine);
  }

  /** Calls `act` after `ms` virtual milliseconds, unless fault injection has ended by then. */
  later(ms: number, act: () => void): void {
    this.system.schedule.after(ms, () => {
      if (!this.isOver) act();
    });
  }

  /**
   * Draws a fault's duration: picks one of the arguments at random, and then a random time up to that many
   * milliseconds.
   */
  drawDurationMs(...most: readonly number[]): number {
    const { schedule } = this.system;
    return schedule.random() * schedule.pick(most) * (this.profile.duration ?? 1);
  }

  kill(machine: Machine, downMs = this.drawDurationMs(10, 300, 3_000)): void {
    if (!machine.isRunning) return;
    this.system.coverage.reached("a process was killed");
    this.system.kill(machine);
    this.restartAfter(machine, downMs);
  }

  pause(machine: Machine, ms = this.drawDurationMs(50, 300, 1_500, 8_000)): void {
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
