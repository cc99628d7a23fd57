/**
 * The changes that a webhook has read from the feed, and that are not settled yet (features/webhooks/progress.ts). It
 * knows which of them wait for which, and what to report. It does no I/O.
 */
import {
  comparePlaces,
  type PendingChange,
  type Place,
  type ProgressReport,
  pendingChangesMax,
  placeAfter,
  progressOf,
  type WebhookProgress,
} from "../../../features/webhooks/progress.ts";
import type { WebhookOptions, WebhookRow } from "../../../features/webhooks/tables.ts";
import { type Position, position } from "../../../lib/units.ts";
import type { RenderedChange } from "../../http/pages/render-change-page.ts";
import { awaitedSequencesOf, isWanted, sequencesOf } from "./event-types.ts";
import { webhookLimits } from "./limits.ts";
import { lastingMessage, type WebhookMessage } from "./messages.ts";

export interface QueuedChange extends Pick<RenderedChange, "id" | "kind"> {
  readonly place: Place;
  /** When the change was made, in Unix milliseconds. */
  readonly at: number;
  /** Absent if the change must be read again for each attempt. */
  readonly message: WebhookMessage | undefined;
  readonly sequences: readonly string[];
  readonly successors: QueuedChange[];
  /** How many changes have this one as a successor, and are still in the window. */
  blockers: number;
  /** If false, the change only keeps its successors behind its blockers. */
  mustBeSent: boolean;
  attempt: Promise<void> | undefined;
  /** Why its last attempt failed, and since when it has been failing, in Unix milliseconds. */
  failure: PendingChange["failure"];
  /** The monotonic time before which no attempt starts. */
  dueMs: number;
}

const laterOf = (a: Place, b: Place): Place => (comparePlaces(a, b) < 0 ? b : a);

export class DeliveryWindow {
  /** In the order of the feed. */
  readonly changes: QueuedChange[] = [];
  readonly #options: WebhookOptions;
  readonly #lastInSequence = new Map<string, QueuedChange>();
  #stored: WebhookProgress;
  #storedById: ReadonlyMap<string, PendingChange> = new Map();
  /** Every change before this place is settled, or in `changes`. */
  #cursor: Place;
  /** The latest place of a change whose attempt has ended. */
  #lastTried: Place = { position: position(0), index: 0 };

  constructor(row: WebhookRow) {
    this.#options = row.options ?? {};
    this.#stored = progressOf(row);
    this.#cursor = placeAfter(row.delivered);
    this.adopt(row);
  }

  get isFull(): boolean {
    return (
      this.changes.length >=
      (this.#options.concurrency === undefined ? webhookLimits.page : pendingChangesMax)
    );
  }

  /** Every change up to this position is settled. */
  get delivered(): Position {
    return position((this.changes[0]?.place ?? this.#cursor).position - 1);
  }

  /** The position after which the feed must be read next. It jumps over what the market knows to be settled. */
  get readAfter(): Position {
    const { pending, next } = this.#stored;
    const unread = pending.find(({ place }) => comparePlaces(this.#cursor, place) <= 0);
    return position((unread?.place ?? laterOf(next, this.#cursor)).position - 1);
  }

  /** Takes the next change of the feed. */
  add(rendered: RenderedChange, place: Place): void {
    if (comparePlaces(place, this.#cursor) < 0) return;
    this.#cursor = { ...place, index: place.index + 1 };
    const { id, kind, row } = rendered;
    if (this.#isSettledInMarket(id, place)) return;
    const [sequences, mustBeSent] = [sequencesOf(this.#options, rendered), isWanted(this.#options, rendered)];
    const awaited = [...sequences, ...awaitedSequencesOf(this.#options, rendered)];
    const blockers = new Set(awaited.map((name) => this.#lastInSequence.get(name)));
    // An unwanted confirmation still keeps the changes of its order behind those of its hold.
    if (!mustBeSent && blockers.size === 1) return;
    blockers.delete(undefined);
    const change: QueuedChange = {
      ...{ id, kind, place, at: row.at, message: lastingMessage(rendered), sequences, mustBeSent },
      ...{ successors: [], blockers: blockers.size, attempt: undefined, dueMs: 0 },
      failure: this.#storedById.get(id)?.failure,
    };
    for (const blocker of blockers) blocker?.successors.push(change);
    for (const name of sequences) this.#lastInSequence.set(name, change);
    this.changes.push(change);
  }

  /** Notes that the feed has no further change up to this position. */
  endPage(last: Position): void {
    this.#cursor = laterOf(this.#cursor, placeAfter(last));
  }

  /** Ends a change's attempt. The change leaves the window unless it must still be sent. */
  endAttempt(change: QueuedChange): void {
    change.attempt = undefined;
    this.#lastTried = laterOf(this.#lastTried, change.place);
    this.#removeIfSettled(change);
  }

  /**
   * Takes over what the market has stored, such as a skip. If the operator has intervened since the last call, returns
   * the changes to retry.
   */
  adopt(row: WebhookRow): readonly QueuedChange[] | undefined {
    const known = this.#stored.intervention;
    this.#stored = progressOf(row);
    this.#storedById = new Map(this.#stored.pending.map((change) => [change.id, change]));
    for (const change of this.changes.filter(
      (one) => one.mustBeSent && this.#isSettledInMarket(one.id, one.place),
    )) {
      change.mustBeSent = false;
      this.#removeIfSettled(change);
    }
    if (this.#stored.intervention === known) return undefined;
    return this.changes.filter(({ id }) => (this.#storedById.get(id)?.retry ?? 0) > known);
  }

  report(): ProgressReport {
    const { next: storedNext, pending: listed, intervention } = this.#stored;
    const heldUp = this.#heldUpChanges();
    // Changes that were only read ahead, and wait for their turn, are not reported.
    const readAhead = this.changes.find(
      (one) => comparePlaces(this.#lastTried, one.place) < 0 && !heldUp.has(one),
    );
    const next = readAhead?.place ?? this.#cursor;
    const pending = this.changes.flatMap((change) => {
      const [{ place, id, failure }, isHeldUp] = [change, heldUp.has(change)];
      const stored = this.#storedById.get(id);
      const isNews =
        comparePlaces(storedNext, place) <= 0 ||
        failure?.error !== stored?.failure?.error ||
        isHeldUp !== stored?.isHeldUp;
      return isNews && comparePlaces(place, next) < 0
        ? { place, id, isHeldUp, ...(failure && { error: failure.error }) }
        : [];
    });
    const open = new Set(this.changes.map(({ id }) => id));
    const settled = listed.filter(({ id, place }) => comparePlaces(place, this.#cursor) < 0 && !open.has(id));
    return { next, pending, settled: settled.map(({ id }) => id), intervention };
  }

  /** The changes that wait behind a failing one, while other sequences pass. */
  #heldUpChanges(): ReadonlySet<QueuedChange> {
    if (this.#options.concurrency === undefined) return new Set();
    const heldUp = new Set(this.changes.flatMap(({ failure, successors }) => (failure ? successors : [])));
    for (const { successors } of heldUp) for (const successor of successors) heldUp.add(successor);
    return heldUp;
  }

  #isSettledInMarket(id: string, place: Place): boolean {
    return comparePlaces(place, this.#stored.next) < 0 && !this.#storedById.has(id);
  }

  #removeIfSettled(change: QueuedChange): void {
    if (change.mustBeSent || change.blockers > 0 || change.attempt !== undefined) return;
    this.changes.splice(this.changes.indexOf(change), 1);
    for (const name of change.sequences)
      if (this.#lastInSequence.get(name) === change) this.#lastInSequence.delete(name);
    for (const successor of change.successors) {
      successor.blockers--;
      this.#removeIfSettled(successor);
    }
  }
}
