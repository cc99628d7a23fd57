/**
 * Finds the log entries that a leader stamped while its clock was ahead, so that a restore to a point in time does not
 * end at the first of them. A step back alone does not tell which side of it was wrong. The entries before it count as
 * ahead only if the clock returns into a period that it had jumped over, and that period has room for them. So a clock
 * that falls behind never pulls later changes into a restore.
 */
import { batchTime } from "../../../app/schema.ts";
import type { LogEntry } from "../../../replication/log/port.ts";
import { readSegments } from "../maintenance/read-segments.ts";
import type { MarketObjects } from "../objects/objects.ts";
import type { Segment } from "../objects/segment.ts";

/** Smaller steps are normal: the clocks of two leaders may differ by half of this. */
export const clockStepMsMin = 10_000;

type EntryTime = readonly [index: number, atMs: number];
/** The entries from the log index `first` to just before `end` are ahead by `aheadMs`. */
export type ClockError = Readonly<Record<"first" | "end" | "aheadMs", number>>;

export const timesOf = (entries: readonly LogEntry[]): readonly EntryTime[] =>
  entries
    .filter(({ payload }) => payload.length > 0)
    .map(({ index, payload }) => [index, batchTime(payload)]);

export const correctedTime = (errors: readonly ClockError[], index: number, atMs: number): number =>
  errors.reduce((ms, { first, end, aheadMs }) => (index >= first && index < end ? ms - aheadMs : ms), atMs);

/** Returns the `known` errors, and those that remain in `times`, which must be in the order of the log. */
export function clockErrorsIn(
  times: readonly EntryTime[],
  known: readonly ClockError[] = [],
): readonly ClockError[] {
  const errors = [...known];
  const timeOf = (i: number): number => correctedTime(errors, ...(times[i] ?? [0, Number.NaN]));
  for (const [i, [end]] of times.entries()) {
    const aheadMs = timeOf(i - 1) - timeOf(i);
    if (!(aheadMs >= clockStepMsMin)) continue;
    let jump = i - 1;
    while (timeOf(jump - 1) > timeOf(i) + clockStepMsMin / 2) jump--;
    const hasRoom = timeOf(jump) - timeOf(jump - 1) >= aheadMs - clockStepMsMin / 2;
    // Choose the latest possible times, which end a millisecond before the step.
    if (hasRoom) errors.push({ first: times[jump]?.[0] ?? end, end, aheadMs: aheadMs + 1 });
  }
  return errors;
}

/**
 * Finds the errors that end after a full copy's last entry, and show in the times of the listed segments. For each
 * step back it reads two segments: the one with that step, and the one with the jump that may have preceded it.
 */
export async function findClockErrors(
  objects: MarketObjects,
  listed: readonly Segment[],
  [after, afterMs]: EntryTime,
): Promise<readonly ClockError[]> {
  const segments = listed.filter(({ atMs }) => atMs > 0);
  const needed = segments.flatMap((segment, i) => {
    if (segment.last <= after || (segments[i - 1]?.atMs ?? 0) - segment.atMs < clockStepMsMin) return [];
    const before = segments.findLastIndex(({ atMs }, j) => j < i && atMs <= segment.atMs);
    return [segments[before + 1] ?? segment, segment];
  });
  if (needed.length === 0) return [];
  const times = new Map([[after, afterMs], ...segments.map(({ last, atMs }) => [last, atMs] as const)]);
  for await (const read of readSegments(objects, needed))
    for (const [index, atMs] of "damage" in read ? [] : timesOf(read.contents.entries))
      times.set(index, atMs);
  return clockErrorsIn([...times].sort(([a], [b]) => a - b));
}
