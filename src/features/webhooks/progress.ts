/**
 * How far a webhook's receiver has got. A change is *settled* once the receiver has accepted it, does not want it, or
 * the operator has skipped it. Progress only grows: no report, however late, makes a settled change pending again.
 */
import { type CodecValue, flag, list, optional, record, varint } from "../../lib/codec.ts";
import { type Position, position } from "../../lib/units.ts";
import { text } from "../../market/values/field-codecs.ts";

/** A webhook waits while this many of the changes that it has read are not settled. */
export const pendingChangesMax = 1_000;

/** A change's place in the feed. One command can cause many changes, which `index` counts from 0. */
const place = record("a place in the feed", { position: varint<Position>(), index: varint() });
export type Place = CodecValue<typeof place>;

export const comparePlaces = (a: Place, b: Place): number => a.position - b.position || a.index - b.index;
export const placeAfter = (last: Position): Place => ({ position: position(last + 1), index: 0 });

export const changeId = text("a change's id");

const pendingChange = record("a pending change", {
  place,
  id: changeId,
  /** Why the last attempt failed, and when the first one did. Absent if the change waits, or is in flight. */
  failure: optional(1, record("a change's failure", { error: text("an error"), at: varint() })),
  /** Whether it waits behind a failing change. */
  isHeldUp: flag(4),
  /** The position of the last command that asked for an immediate retry. */
  retry: optional(2, varint<Position>()),
});
export type PendingChange = CodecValue<typeof pendingChange>;

export const webhookProgress = record("a webhook's progress", {
  /** Every change before this place is settled, except for those in `pending`. */
  next: place,
  /** In the order of the feed. */
  pending: list(pendingChange, 0, pendingChangesMax, "a number of pending changes"),
  /** The position of the operator's last retry, skip, resume or move, or 0. */
  intervention: varint<Position>(),
});
export type WebhookProgress = CodecValue<typeof webhookProgress>;

/** What a front-end knows beyond the progress that it has last read. So a change that stays pending is logged once. */
export const progressReport = record("a report of progress", {
  next: place,
  /** The unsettled changes before `next` that the last read progress does not list, or lists differently. */
  pending: list(
    record("a reported change", {
      place,
      id: changeId,
      error: optional(1, text("an error")),
      isHeldUp: flag(2),
    }),
    0,
    pendingChangesMax,
    "a number of pending changes",
  ),
  /** The ids that the last read progress lists as pending, and that are settled now. */
  settled: list(changeId, 0, pendingChangesMax, "a number of settled changes"),
  /** The `intervention` of the last read progress. */
  intervention: varint<Position>(),
});
export type ProgressReport = CodecValue<typeof progressReport>;

interface StoredProgress {
  readonly delivered: Position;
  readonly progress?: WebhookProgress;
}

/** Returns a webhook's progress. Older rules, and reports that were written for them, store only `delivered`. */
export function progressOf({ delivered, progress }: StoredProgress): WebhookProgress {
  return {
    next:
      progress !== undefined && progress.next.position > delivered ? progress.next : placeAfter(delivered),
    pending: progress?.pending.filter((change) => change.place.position > delivered) ?? [],
    intervention: progress?.intervention ?? position(0),
  };
}

/** Returns the webhook with this progress, and with the `delivered` that follows from it. */
export function withProgress<Row extends StoredProgress>(row: Row, progress: WebhookProgress): Row {
  const first = progress.pending[0]?.place ?? progress.next;
  return { ...row, delivered: position(first.position - 1), progress };
}

/** Adds a report to the stored progress. `now` is the position and the time of its command. */
export function mergeProgress(
  stored: WebhookProgress,
  report: ProgressReport,
  now: { readonly position: Position; readonly at: number },
): WebhookProgress {
  const settled = new Set(report.settled);
  const kept = stored.pending.filter(({ id }) => !settled.has(id));
  const added = report.pending
    .filter((one) => comparePlaces(stored.next, one.place) <= 0 && comparePlaces(one.place, report.next) < 0)
    .map(({ error: _, ...change }): PendingChange => change)
    .sort((a, b) => comparePlaces(a.place, b.place));
  const advances =
    comparePlaces(stored.next, report.next) < 0 &&
    report.next.position <= now.position &&
    kept.length + added.length <= pendingChangesMax;
  const reported = new Map(report.pending.map((change) => [change.id, change]));
  const pending = [...kept, ...(advances ? added : [])].map((change) => {
    const isLate = report.intervention < (change.retry ?? 0);
    const { error, isHeldUp = change.isHeldUp } = (isLate ? undefined : reported.get(change.id)) ?? {};
    return {
      ...change,
      isHeldUp,
      ...(error !== undefined && { failure: { error, at: change.failure?.at ?? now.at } }),
    };
  });
  return { ...stored, next: advances ? report.next : stored.next, pending };
}
