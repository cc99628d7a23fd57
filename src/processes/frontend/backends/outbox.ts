/**
 * The commands that a front-end has submitted and that have no outcome yet. The outbox decides when a submission is
 * sent, to which replica, whether it is resent, and what its outcome is. It has no socket, timer or clock, so that a
 * test can try any sequence of events.
 *
 * A *link* is one established connection to one replica. The caller numbers the links, and never reuses a number. A
 * submission has certainly had no effect if it was never sent, or if every replica that received it refused it before
 * appending it to the log. After one attempt with an unknown result, the submission may have been executed. It is then
 * resent with the same request id, and if no reply arrives by its deadline, it fails with `outcome-unknown`.
 *
 * Invariant: every submission settles exactly once, with a reply or, by its deadline, with a failure.
 */

import { outboxLimits } from "../../../api/http/request/limits.ts";
import type { Admission, Outcome } from "../../../api/http/services/replica-client.ts";
import { assert } from "../../../lib/assert.ts";
import { failures } from "../../../lib/failure.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import type { SubmissionOutcome } from "../../../protocol/service.ts";
import { CorrelationTable } from "./correlation-table.ts";

/**
 * A submitted command that has no outcome yet. `request` is opaque to the outbox, and is returned to the caller with
 * the outcome.
 */
export interface PendingSubmission<T> {
  readonly correlationId: number;
  readonly command: Uint8Array;
  readonly request: T;
  readonly deadlineMs: number;
  /** Whether the submission has been sent at least once. */
  sent: boolean;
  /** The link on which the current attempt was sent. Undefined while no attempt is waiting for an answer. */
  link: number | undefined;
  /** An attempt ended without a known result, so the command may have been executed. */
  maybeExecuted: boolean;
  queued: boolean;
  settled: boolean;
  /** The time at which to resend this submission after a refusal. */
  retryAtMs: number;
}

export interface SettledSubmission<T> {
  readonly pending: PendingSubmission<T>;
  readonly outcome: Outcome;
}

/**
 * Sends submissions on a link in one frame. Returns false, and sends nothing, if the link is closed or its send buffer
 * is full.
 */
export type SendSubmissions<T> = (link: number, submissions: readonly PendingSubmission<T>[]) => boolean;

export class Outbox<T> {
  readonly #pending = new CorrelationTable<PendingSubmission<T>>();
  #bytes = 0;
  #leader: { readonly link: number; readonly term: number } | undefined;
  #leaderlessSinceMs: number;
  #outgoing: PendingSubmission<T>[] = [];
  /** Refused submissions that are waiting to be resent, oldest refusal first. */
  #retries: PendingSubmission<T>[] = [];
  #resends = 0;

  constructor(nowMs: number) {
    this.#leaderlessSinceMs = nowMs;
  }

  get size(): number {
    return this.#pending.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The total number of times that this outbox has resent a submission. */
  get resends(): number {
    return this.#resends;
  }

  get hasOutgoing(): boolean {
    return this.#outgoing.length > 0;
  }

  admission(nowMs: number, orders: number): Admission {
    if (this.#pending.size + orders > outboxLimits.pendingOrders || this.#bytes > outboxLimits.pendingBytes)
      return "full";
    if (this.#leader === undefined && nowMs - this.#leaderlessSinceMs >= requestTimeouts.leaderlessMs)
      return "leaderless";
    return "open";
  }

  /**
   * Queues a command, which the next `flush` sends once there is a leader. The caller must first check with `admission`
   * that the outbox accepts new commands.
   */
  submit(nowMs: number, command: Uint8Array, request: T): PendingSubmission<T> {
    const pending: PendingSubmission<T> = {
      correlationId: this.#pending.next,
      command,
      request,
      deadlineMs: nowMs + requestTimeouts.deadlineMs,
      sent: false,
      link: undefined,
      maybeExecuted: false,
      queued: false,
      settled: false,
      retryAtMs: 0,
    };
    this.#pending.add(pending.correlationId, pending);
    this.#bytes += command.length;
    if (this.#leader !== undefined) this.#enqueue(pending);
    return pending;
  }

  /**
   * Handles a new leader or term by resending all commands that have no outcome yet. `leader` is `undefined` if no
   * leader is known.
   */
  leaderChanged(nowMs: number, leader: { readonly link: number; readonly term: number } | undefined): void {
    const before = this.#leader;
    if (leader?.link === before?.link && leader?.term === before?.term) return;
    this.#leader = leader;
    for (const pending of this.#outgoing) pending.queued = false;
    this.#outgoing = [];
    if (leader === undefined) {
      this.#leaderlessSinceMs = nowMs;
      return;
    }
    this.#retries = [];
    for (const pending of this.#pending.values()) {
      if (pending.link !== undefined) {
        pending.link = undefined;
        pending.maybeExecuted = true;
      }
      this.#enqueue(pending);
    }
  }

  /**
   * Handles a closed link. Submissions that were sent on it and are still unanswered are marked as possibly executed.
   */
  linkLost(nowMs: number, link: number): void {
    for (const pending of this.#pending.values()) {
      if (pending.link !== link) continue;
      pending.link = undefined;
      pending.maybeExecuted = true;
    }
    if (this.#leader?.link === link) this.leaderChanged(nowMs, undefined);
  }

  /** Sends all queued submissions to the leader. */
  flush(nowMs: number, send: SendSubmissions<T>): void {
    const leader = this.#leader;
    const outgoing = this.#outgoing;
    if (outgoing.length === 0) return;
    assert(leader !== undefined, "submissions are queued although no leader is known");
    this.#outgoing = [];
    for (let at = 0; at < outgoing.length;) {
      const frame: PendingSubmission<T>[] = [];
      for (let bytes = 0; at < outgoing.length && bytes < outboxLimits.frameBytes; at++) {
        const pending = outgoing[at] as PendingSubmission<T>;
        pending.queued = false;
        if (pending.settled) continue;
        frame.push(pending);
        bytes += pending.command.length;
      }
      if (frame.length === 0) continue;
      const wasSent = send(leader.link, frame);
      for (const pending of frame) {
        if (wasSent) this.#markSent(pending, leader.link);
        else this.#retryLater(nowMs, pending);
      }
    }
  }

  #markSent(pending: PendingSubmission<T>, link: number): void {
    if (pending.sent) this.#resends++;
    pending.sent = true;
    pending.link = link;
  }

  /**
   * Handles a replica's answer to a submitted command. Returns the command's final outcome, or `undefined` if the
   * answer does not finish the command.
   */
  result(nowMs: number, link: number, result: SubmissionOutcome): SettledSubmission<T> | undefined {
    const pending = this.#pending.get(result.correlationId);
    if (pending === undefined) return undefined;
    // A reply is a committed result, so accept it from any link. Accept a failure only from the link of the
    // submission's current attempt.
    if (result.kind === "reply") {
      this.#remove(pending);
      return { pending, outcome: result };
    }
    if (pending.link !== link) return undefined;
    pending.link = undefined;
    if (!failures[result.code].definite) pending.maybeExecuted = true;
    const refused = result.code === "unavailable";
    const waitedMs = nowMs - (pending.deadlineMs - requestTimeouts.deadlineMs);
    if (refused && !pending.maybeExecuted && waitedMs >= requestTimeouts.leaderlessMs) {
      // Fail now instead of at the deadline: a leader that has been refusing for this long, for example because its
      // disk is full, is unlikely to accept a retry.
      this.#remove(pending);
      return { pending, outcome: { kind: "failed", code: "unavailable" } };
    }
    this.#retryLater(nowMs, pending, refused ? outboxLimits.refusedRetryMs : outboxLimits.retryMs);
    return undefined;
  }

  /**
   * Fails the submissions that are past their deadline, and returns their outcomes. Also queues those that are due for
   * a retry.
   */
  tick(nowMs: number): readonly SettledSubmission<T>[] {
    this.#requeueRetries(nowMs);
    const settlements: SettledSubmission<T>[] = [];
    // All submissions have the same time limit, so the oldest expire first.
    for (const pending of this.#pending.values()) {
      if (pending.deadlineMs > nowMs) break;
      this.#remove(pending);
      const definite = pending.link === undefined && !pending.maybeExecuted;
      const code = definite ? "unavailable" : "outcome-unknown";
      settlements.push({ pending, outcome: { kind: "failed", code } });
    }
    return settlements;
  }

  #requeueRetries(nowMs: number): void {
    let due = 0;
    for (; due < this.#retries.length; due++) {
      const pending = this.#retries[due] as PendingSubmission<T>;
      // Retries are sent in the order in which they were refused. So a retry that is due may wait behind an earlier one
      // that is not, for at most 200 ms.
      if (pending.retryAtMs > nowMs) break;
      if (this.#leader !== undefined && !pending.settled && pending.link === undefined)
        this.#enqueue(pending);
    }
    if (due > 0) this.#retries = this.#retries.slice(due);
  }

  #retryLater(nowMs: number, pending: PendingSubmission<T>, afterMs: number = outboxLimits.retryMs): void {
    pending.retryAtMs = nowMs + afterMs;
    this.#retries.push(pending);
  }

  #enqueue(pending: PendingSubmission<T>): void {
    if (pending.queued) return;
    pending.queued = true;
    this.#outgoing.push(pending);
  }

  #remove(pending: PendingSubmission<T>): void {
    this.#pending.delete(pending.correlationId);
    this.#bytes -= pending.command.length;
    pending.settled = true;
  }
}
