/**
 * Remembers when each replica reported a position as applied, for as long as the console watches. Replicas report
 * commits at most ten times a second, so a time is the latest at which the replica had the position.
 */
export interface Reached {
  readonly process: string;
  /** Unix milliseconds. */
  readonly at: number;
}

interface Report extends Reached {
  readonly position: number;
}

/** An hour at three replicas and one report a second each; some minutes under load. */
const reportsMax = 12_000;

export class CommitTimes {
  #reports: Report[] = [];

  add(process: string, position: number, at: number): void {
    this.#reports.push({ process, position, at });
    if (this.#reports.length > 2 * reportsMax) this.#reports = this.#reports.slice(-reportsMax);
  }

  /** The first report of each replica that includes this position; empty if the position is from an earlier time. */
  of(position: number): readonly Reached[] {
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
