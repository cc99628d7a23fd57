/** Tracks how long log entries have been waiting to be archived. Times are monotonic milliseconds. */

/**
 * Bounds the number of timestamps in the backlog. Entries added within `everyMs` share one timestamp. Once there are
 * `most` timestamps, further entries share the last one.
 */
const timestampLimits = { everyMs: 100, most: 600 } as const;

export class ArchiveBacklog {
  #timestamps: { through: number; readonly sinceMs: number }[] = [];

  add(index: number, nowMs: number): void {
    const last = this.#timestamps.at(-1);
    if (
      last !== undefined &&
      (nowMs - last.sinceMs < timestampLimits.everyMs || this.#timestamps.length >= timestampLimits.most)
    )
      last.through = index;
    else this.#timestamps.push({ through: index, sinceMs: nowMs });
  }

  /** Records that the entries up to `through` have waited since `sinceMs`, which is earlier than all recorded times. */
  prepend(through: number, sinceMs: number): void {
    this.#timestamps.unshift({ through, sinceMs });
  }

  /** How long the first entry after the log index `archived` has been waiting. Returns 0 if no such entry exists. */
  ageMs(archived: number, nowMs: number): number {
    while ((this.#timestamps[0]?.through ?? Number.POSITIVE_INFINITY) <= archived) this.#timestamps.shift();
    return nowMs - (this.#timestamps[0]?.sinceMs ?? nowMs);
  }
}
