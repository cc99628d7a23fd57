/** Tracks how long log entries have been waiting to be archived. Times are monotonic milliseconds. */

/**
 * Bounds the number of timestamps in the backlog. Entries added within `everyMs` share one timestamp. Once there are
 * `most` timestamps, further entries share the last one.
 */
const markLimits = { everyMs: 100, most: 600 } as const;

export class Backlog {
  #marks: { through: number; readonly sinceMs: number }[] = [];

  add(index: number, nowMs: number): void {
    const last = this.#marks.at(-1);
    if (
      last !== undefined &&
      (nowMs - last.sinceMs < markLimits.everyMs || this.#marks.length >= markLimits.most)
    )
      last.through = index;
    else this.#marks.push({ through: index, sinceMs: nowMs });
  }

  /** Records that the entries up to `through` have waited since `sinceMs`, which is earlier than all recorded times. */
  prepend(through: number, sinceMs: number): void {
    this.#marks.unshift({ through, sinceMs });
  }

  /** How long the first entry after the log index `archived` has been waiting. Returns 0 if no such entry exists. */
  ageMs(archived: number, nowMs: number): number {
    while ((this.#marks[0]?.through ?? Number.POSITIVE_INFINITY) <= archived) this.#marks.shift();
    return nowMs - (this.#marks[0]?.sinceMs ?? nowMs);
  }
}
