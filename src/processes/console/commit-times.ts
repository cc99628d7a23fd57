/**
 * Remembers when each replica reported a position as applied, for as long as the console watches. Replicas report
 * commits at most ten times a second, so each recorded time is an upper bound.
 */
export interface CommitTime {
  readonly process: string;
  /** Unix milliseconds. */
  readonly at: number;
}

interface Report extends CommitTime {
  readonly position: number;
}

/** This holds about an hour of reports from three idle replicas, or a few minutes under load. */
const reportsMax = 12_000;

export class CommitTimes {
  #reports: Report[] = [];

  add(process: string, position: number, at: number): void {
    this.#reports.push({ process, position, at });
    if (this.#reports.length > 2 * reportsMax) this.#reports = this.#reports.slice(-reportsMax);
  }

  /** Returns each replica's first report that includes this position. The list is empty if the position predates the reports. */
  timesOf(position: number): readonly CommitTime[] {
    const first = new Map<string, Report>();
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
