/**
 * Records when each replica reported having applied a position, while the console is watching the market. Replicas
 * report commits at most ten times a second, so the real commit may have been earlier than the recorded time.
 */
export interface CommitTime {
  readonly process: string;
  /** When the replica reported it, in Unix milliseconds. */
  readonly at: number;
}

interface CommitReport extends CommitTime {
  readonly position: number;
}

/**
 * How many commit reports are kept: about an hour's worth from three idle replicas, or a few minutes' worth under load.
 */
const reportsMax = 12_000;

export class CommitTimes {
  #reports: CommitReport[] = [];

  add(process: string, position: number, at: number): void {
    this.#reports.push({ process, position, at });
    if (this.#reports.length > 2 * reportsMax) this.#reports = this.#reports.slice(-reportsMax);
  }

  /**
   * Returns the time at which each replica first reported reaching `position`. Omits replicas that had already reached
   * it in their oldest kept report.
   */
  timesOf(position: number): readonly CommitTime[] {
    const first = new Map<string, CommitReport>();
    const wasBelow = new Set<string>();
    for (const report of this.#reports) {
      const { process } = report;
      if (report.position < position) wasBelow.add(process);
      // Without an earlier report, the replica may have reached the position long before.
      else if (wasBelow.has(process) && !first.has(process)) first.set(process, report);
    }
    return [...first.values()].map(({ process, at }) => ({ process, at }));
  }
}
