/**
 * Simulates a disk's response times. Calls without a sync are fast. To save simulator events, such calls complete in
 * one batch if they overlap. Each sync has its own duration, which is occasionally long. A hung disk completes nothing
 * until it recovers.
 *
 * Callbacks run as events of the machine's process, and are dropped if that process ends first.
 */
import type { Machine } from "./machine.ts";

/** A disk's latencies, in milliseconds. They may be changed while the disk is in use. */
export interface DiskLatency {
  /** The minimum and maximum duration of a disk call that does not sync. */
  quickMs: readonly [least: number, most: number];
  /** Base time of a sync; each takes between half and one and a half times as long. */
  syncMs: number;
  /** Probability and duration of a stall during a sync. */
  stallChance: number;
  stallMs: readonly [least: number, most: number];
}

export class DiskTimes {
  readonly machine: Machine;
  readonly latency: DiskLatency;
  /** A factor for all of this disk's latencies; 1 is the normal speed. */
  slowness = 1;
  #batchedCalls: (() => void)[] = [];
  #hangsUntil = 0;
  #blockedCalls: (() => void)[] = [];

  constructor(machine: Machine) {
    this.machine = machine;
    this.latency = {
      quickMs: [0.005, 0.05],
      // Sync times range from a good NVMe disk to a poor one in a virtual machine.
      syncMs: 0.2 * 10 ** machine.schedule.random(),
      stallChance: 0.001,
      stallMs: [5, 150],
    };
  }

  readonly #completeBatch = (): void => {
    const round = this.#batchedCalls;
    this.#batchedCalls = [];
    for (const run of round) this.#completeUnlessHung(run);
  };

  afterQuickCall(run: () => void): void {
    if (this.#batchedCalls.push(run) === 1)
      this.timer(this.#drawLatency(this.latency.quickMs), this.#completeBatch);
  }

  /** Calls `run` after the duration of a sync. `moreMs` is additional write time on a disk of normal speed. */
  sync(run: () => void, moreMs = 0): void {
    const { syncMs, stallChance, stallMs } = this.latency;
    const { schedule } = this.machine;
    let ms = (syncMs * (0.5 + schedule.random()) + moreMs) * this.slowness;
    if (stallChance > 0 && schedule.chance(stallChance)) ms += this.#drawLatency(stallMs);
    this.timer(ms, () => this.#completeUnlessHung(run));
  }

  /** Sets a timer of the process, which disk faults do not delay. */
  timer(ms: number, run: () => void): void {
    this.machine.schedule.runOn(this.machine, ms, "input", run);
  }

  #drawLatency([least, most]: readonly [number, number]): number {
    return (least + this.machine.schedule.random() * (most - least)) * this.slowness;
  }

  #completeUnlessHung(run: () => void): void {
    if (this.machine.schedule.now < this.#hangsUntil) this.#blockedCalls.push(run);
    else run();
  }

  /**
   * Makes the disk complete no calls for `ms` milliseconds, even if its process restarts meanwhile. Overlapping hangs
   * last until the last one ends.
   */
  hang(ms: number): void {
    const { schedule } = this.machine;
    this.#hangsUntil = Math.max(this.#hangsUntil, schedule.now + ms);
    schedule.after(ms, () => {
      if (schedule.now >= this.#hangsUntil) this.#releaseBlockedCalls();
    });
  }

  /** End a hang, and return to the normal speed. */
  recover(): void {
    this.slowness = 1;
    this.#hangsUntil = 0;
    this.#releaseBlockedCalls();
  }

  /** Completes the calls that were blocked by a hang. Their callbacks run as events of the machine's process. */
  #releaseBlockedCalls(): void {
    for (const run of this.#blockedCalls.splice(0)) this.afterQuickCall(run);
  }

  /** Drops all pending callbacks. Called when the machine's process has ended. */
  dropPendingCalls(): void {
    this.#batchedCalls = [];
    this.#blockedCalls = [];
  }
}
