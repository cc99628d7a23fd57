/**
 * Delivers changes to one webhook. It reads the feed into a window, and sends each change once the earlier changes of its
 * sequences are settled. So the receiver may get a change twice, but never before one that must precede it. Without
 * concurrency, all changes are one sequence.
 */

import type { WebhookReport } from "../../../features/webhooks/reports.ts";
import type { WebhookRow } from "../../../features/webhooks/tables.ts";
import { DecodeError } from "../../../lib/bytes.ts";
import type { Random } from "../../../lib/random.ts";
import type { Position } from "../../../lib/units.ts";
import type { ChangePage } from "../../http/pages/render-change-page.ts";
import { DeliveryWindow, type QueuedChange } from "./delivery-window.ts";
import { placedChanges } from "./feed-pages.ts";
import { webhookLimits } from "./limits.ts";
import { FreshMessages, type MessageSource, type WebhookMessage } from "./messages.ts";
import type { AttemptResult } from "./receiver.ts";
import { retryPauseMs } from "./retry-pause.ts";
import { type AttemptKind, Throttle } from "./throttle.ts";

export interface DeliveryOwner extends MessageSource {
  /** Reads a page of the changes after this position. Resolves to undefined if no replica answers. */
  readPage(after: Position): Promise<ChangePage | undefined>;
  post(message: WebhookMessage): Promise<AttemptResult>;
  /** Called when deliveries start to fail, but not again for the failed retries. */
  onFailing(error: string): void;
  /** Called when no change fails any more. */
  onRecovered(): void;
  readonly random: Random;
  /** Unix milliseconds. */
  wallClock(): number;
}

/** How many delivery attempts have succeeded, and how many have failed. */
export interface AttemptCounts {
  readonly delivered: number;
  readonly failed: number;
}

interface DeliveryFailure {
  readonly error: string;
  readonly isGone: boolean;
}

export class Delivery {
  readonly webhook: Position;
  /** How many attempts of this delivery have succeeded, and how many have failed. */
  readonly attemptCounts = { delivered: 0, failed: 0 };
  readonly #owner: DeliveryOwner;
  readonly #window: DeliveryWindow;
  readonly #throttle: Throttle;
  #freshMessages: FreshMessages;
  /** Set if the last attempt has failed. */
  #failure: DeliveryFailure | undefined;
  #isFailing = false;
  /** The time of the last change that was read, in Unix milliseconds, until an empty page shows that none follows. */
  #lastReadAt: number | undefined;
  #stopped = false;
  readonly #ended = Promise.withResolvers<void>();
  #onRoom: (() => void) | undefined;
  #nextAttempt: { readonly atMs: number; readonly timer: NodeJS.Timeout } | undefined;
  #readTimer: NodeJS.Timeout | undefined;

  constructor(row: WebhookRow, host: DeliveryOwner) {
    this.webhook = row.id;
    this.#owner = host;
    this.#window = new DeliveryWindow(row);
    this.#throttle = new Throttle(row.options?.concurrency ?? 1, host.random);
    this.#freshMessages = new FreshMessages(host);
  }

  get error(): string | undefined {
    return this.#failure?.error;
  }

  /**
   * The age of the oldest change that the receiver has not yet accepted, as far as this front-end knows. 0 if there is
   * none.
   */
  get lagMs(): number {
    const at = this.#window.changes[0]?.at ?? this.#lastReadAt;
    return at === undefined ? 0 : Math.max(0, this.#owner.wallClock() - at);
  }

  /** Whether any attempts were made since the last report. The argument is that report's counts. */
  hasUnreportedAttempts({ delivered, failed }: AttemptCounts): boolean {
    return this.attemptCounts.delivered !== delivered || this.attemptCounts.failed !== failed;
  }

  /**
   * Builds the report of delivery progress that is stored in the market. It includes a failure only if an attempt has
   * failed since the `last` report. Repeating an old failure would mark the webhook as failing again after an operator
   * has resumed it.
   */
  buildReport(last: AttemptCounts, releases: boolean): WebhookReport {
    const accepted = this.attemptCounts.delivered > last.delivered;
    const common = {
      webhook: this.webhook,
      delivered: this.#window.delivered,
      progress: this.#window.report(),
      accepted,
      isFinal: false,
      releases,
    };
    if (this.#failure === undefined || this.attemptCounts.failed === last.failed) return common;
    const { error, isGone } = this.#failure;
    return { ...common, error, isFinal: isGone };
  }

  /** Resolves when the delivery is stopped, or the receiver wants no more changes. */
  run(): Promise<void> {
    this.#readFeed().catch(this.#ended.reject);
    return this.#ended.promise;
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#nextAttempt?.timer);
    clearTimeout(this.#readTimer);
    this.#ended.resolve();
  }

  /** Takes over the webhook's newest row, with the operator's retries and skips. */
  adopt(row: WebhookRow): void {
    if (this.#stopped) return;
    const retried = this.#window.adopt(row);
    if (retried === undefined) this.#startAttempts();
    else this.retryNow(retried);
  }

  /** Cuts short the pauses of these changes, and resets their backoff. */
  retryNow(changes: readonly QueuedChange[] = this.#window.changes): void {
    for (const change of changes) {
      change.dueMs = 0;
      change.failure &&= { ...change.failure, at: this.#owner.wallClock() };
    }
    this.#failure = undefined;
    this.#throttle.reset(changes.length > 0);
    this.#startAttempts();
  }

  async #readFeed(): Promise<void> {
    while (!this.#stopped) {
      const page = await this.#owner.readPage(this.#window.readAfter);
      if ((page !== undefined && (await this.#addPage(page))) || this.#stopped) continue;
      await new Promise((resolve) => {
        this.#readTimer = setTimeout(resolve, webhookLimits.idleMs);
      });
    }
  }

  /** Adds a page's changes to the window, as it gets room for them. Resolves to whether the page had any. */
  async #addPage({ rows, next }: ChangePage): Promise<boolean> {
    this.#lastReadAt = undefined;
    try {
      for (const [change, place] of placedChanges(this.#owner.renderer, rows)) {
        this.#lastReadAt = change.row.at;
        if (this.#window.isFull)
          await new Promise<void>((resolve) => {
            this.#onRoom = resolve;
            this.#startAttempts();
          });
        this.#window.add(change, place);
      }
    } catch (error) {
      // Treat a page that cannot be decoded like a failed read: it is read again after a pause.
      if (error instanceof DecodeError) return false;
      throw error;
    }
    this.#window.endPage(next);
    this.#startAttempts();
    return this.#lastReadAt !== undefined;
  }

  /** Starts every attempt that may start now, and sets a timer for the next one. */
  #startAttempts(): void {
    if (this.#stopped) return;
    if (!this.#window.isFull) this.#onRoom?.();
    const nowMs = this.#owner.now();
    const atMs = Math.min(...this.#throttle.turns.map((kind) => this.#startDue(kind, nowMs)));
    if (atMs >= (this.#nextAttempt?.atMs ?? Number.POSITIVE_INFINITY)) return;
    clearTimeout(this.#nextAttempt?.timer);
    const timer = setTimeout(
      () => {
        this.#nextAttempt = undefined;
        this.#startAttempts();
      },
      Math.ceil(atMs - nowMs),
    );
    this.#nextAttempt = { atMs, timer };
  }

  /** Starts the attempts of one kind that are due. Returns the monotonic time at which the next is due, or Infinity. */
  #startDue(kind: AttemptKind, nowMs: number): number {
    const throttle = this.#throttle;
    if (throttle.earliestMs(kind) > nowMs) return throttle.earliestMs(kind);
    const ready = this.#window.changes.filter(
      ({ blockers, attempt, failure }) =>
        blockers === 0 && !attempt && kind === (failure ? "retry" : "first"),
    );
    const due = ready.filter(({ dueMs }) => dueMs <= nowMs).sort((a, b) => a.dueMs - b.dueMs);
    if (throttle.prefersNewest(kind))
      due.reverse().sort((a, b) => (b.failure?.at ?? 0) - (a.failure?.at ?? 0));
    for (const change of due) {
      if (throttle.earliestMs(kind) > nowMs) break;
      throttle.begin(kind);
      change.attempt = this.#attempt(change, kind).catch(this.#ended.reject);
    }
    return Math.min(...ready.map(({ dueMs }) => dueMs).filter((dueMs) => dueMs > nowMs));
  }

  async #attempt(change: QueuedChange, kind: AttemptKind): Promise<void> {
    const { post, now } = this.#owner;
    const message = await this.#prepare(change);
    const result =
      message !== undefined && change.mustBeSent && !this.#stopped ? await post(message) : undefined;
    if (this.#stopped) return;
    this.#throttle.end(kind, result, now());
    if (result === undefined) change.dueMs = now() + webhookLimits.idleMs;
    else if (result.kind === "delivered") this.#recordSuccess(change);
    else if (change.mustBeSent) this.#recordFailure(change, result);
    this.#window.endAttempt(change);
    this.#startAttempts();
  }

  /** Resolves to the change's message when it may be sent, or to undefined if no replica answers. */
  async #prepare({ id, kind, place, message }: QueuedChange): Promise<WebhookMessage | undefined> {
    // The attempts in progress may carry what was erased, so an erasure waits for them. Later attempts read anew.
    if (kind === "customer-erased") {
      this.#freshMessages = new FreshMessages(this.#owner);
      await Promise.all(this.#window.changes.flatMap(({ attempt }) => attempt ?? []));
    }
    return message ?? (await this.#freshMessages.read(id, place.position));
  }

  #recordSuccess(change: QueuedChange): void {
    this.attemptCounts.delivered++;
    change.mustBeSent = false;
    this.#failure = undefined;
    if (!this.#isFailing || this.#window.changes.some(({ failure, mustBeSent }) => failure && mustBeSent))
      return;
    this.#isFailing = false;
    this.#owner.onRecovered();
  }

  #recordFailure(
    change: QueuedChange,
    { error, isGone, retryAfterMs }: Extract<AttemptResult, { kind: "failed" }>,
  ): void {
    const { now, wallClock, random, onFailing } = this.#owner;
    this.attemptCounts.failed++;
    if (!this.#isFailing) onFailing(error);
    this.#isFailing = true;
    this.#failure = { error, isGone };
    change.failure = { error, at: change.failure?.at ?? wallClock() };
    change.dueMs = now() + Math.max(retryAfterMs, retryPauseMs(wallClock() - change.failure.at, random));
    if (isGone) this.stop();
  }
}
