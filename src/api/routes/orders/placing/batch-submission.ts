/**
 * Submits a batch's orders in parts, as fast as the `BatchScheduler` allows. Each order's request id is fixed from the
 * start, so it does not matter how far the batch got when a leader, this process or the client failed. If the batch is
 * sent again with the same idempotency key, the missing orders are executed, and the others get their stored replies.
 */

import { setImmediate } from "node:timers/promises";
import type { EncodedOrders } from "../../../../features/orders/encoded-orders.ts";
import type { Actor } from "../../../../market/changes/actor.ts";
import { requestTimeouts } from "../../../../protocol/request-deadlines.ts";
import type { CommandObservers } from "../../../../protocol/request-events.ts";
import { notSubmitted, renderProblem } from "../../../http/request/problem.ts";
import type { AdmittedBatch } from "../../../http/services/batch-scheduler.ts";
import type { SubmissionCallback } from "../../../http/services/replica-client.ts";
import type { ChangeContext, ViewContext } from "../../../http/writes/change-context.ts";
import {
  type ChangeResult,
  type ChangeStatus,
  determineResult,
  orderNumberOf,
  renderResult,
} from "../../../http/writes/change-result.ts";
import type { RequestIdentity } from "../../../http/writes/request-identity.ts";
import { BatchReply } from "./batch-reply.ts";

export class BatchSubmission {
  readonly #context: ChangeContext;
  readonly #viewContext: ViewContext;
  readonly #identity: RequestIdentity;
  readonly #orders: EncodedOrders;
  readonly #admittedBatch: AdmittedBatch;
  readonly #actor: Actor | undefined;
  readonly statuses: ChangeStatus[];
  readonly reply: BatchReply;
  /**
   * An optional output. If the caller assigns an array before calling `run`, the placed orders' numbers are appended to
   * it.
   */
  orderNumbers: number[] | undefined;
  /** If set before `run`, this trace records the path of the batch's first order. */
  observers: CommandObservers | undefined;
  #pendingOrderCount: number;
  /**
   * When the batch times out. Each replayed reply extends this deadline, because replaying takes about as long as
   * placing the order. Otherwise a retry would time out at the same order as the first attempt.
   */
  #deadlineMs: number;
  readonly #completed = Promise.withResolvers<void>();
  #submittedMs: number | undefined;
  /** The time from the first part's submission to the last order's result. */
  durationMs = 0;

  constructor(
    context: ChangeContext,
    identity: RequestIdentity,
    orders: EncodedOrders,
    batch: AdmittedBatch,
    by: Actor | undefined,
    viewContext: ViewContext,
  ) {
    this.#viewContext = viewContext;
    this.#actor = by;
    this.#context = context;
    this.#identity = identity;
    this.#orders = orders;
    this.#admittedBatch = batch;
    this.#deadlineMs = batch.deadlineMs;
    this.statuses = new Array(orders.count);
    this.reply = new BatchReply(orders.count);
    this.#pendingOrderCount = orders.count;
  }

  /** Resolves when `statuses` and `reply` are complete. */
  async run(): Promise<void> {
    const { batchWindow } = this.#context;
    const { count } = this.#orders;
    for (let from = 0; from < count;) {
      const { to, work } = this.#orders.partFrom(from, batchWindow.partWork);
      await batchWindow.reserve(work);
      if (this.#shouldGiveUp()) {
        batchWindow.release(this.#admittedBatch, work);
        this.#failRemainingOrders(from);
        break;
      }
      this.#submitPart(from, to);
      from = to;
      if (from < count) await setImmediate();
    }
    await this.#completed.promise;
  }

  /**
   * Whether to give up on the unsubmitted orders: the deadline passed while the batch waited, or there is no leader.
   */
  #shouldGiveUp(): boolean {
    const nowMs = this.#context.now();
    return nowMs >= this.#deadlineMs || this.#context.replicas.admission(nowMs, 0) === "leaderless";
  }

  /** Fails the orders from this index on. They were never sent, so they were certainly not executed. */
  #failRemainingOrders(from: number): void {
    const problem = this.#identity.keySent ? notSubmitted.withKey : notSubmitted.withoutKey;
    const json = renderProblem(problem);
    for (let place = from; place < this.#orders.count; place++)
      this.#recordResult(place, { problem, replayed: false }, json);
  }

  #submitPart(from: number, to: number): void {
    const context = this.#context;
    const identity = this.#identity;
    const nowMs = context.now();
    this.#submittedMs ??= nowMs;
    for (let place = from; place < to; place++) {
      const command = this.#orders.command(place, identity.id(place), this.#actor);
      const settled: SubmissionCallback = (settlement) => {
        if (settlement.outcome.kind === "failed") context.batchWindow.markUnanswered();
        determineResult(context, settlement, identity, (result) => {
          context.batchWindow.release(this.#admittedBatch, this.#orders.workOf(place));
          this.#handleResult(place, result);
        });
      };
      context.replicas.submit(nowMs, command, settled, undefined, place === 0 ? this.observers : undefined);
    }
  }

  #handleResult(place: number, result: ChangeResult): void {
    const { position, replayed } = result;
    if (replayed) this.#deadlineMs = this.#context.now() + requestTimeouts.deadlineMs;
    if (result.kind === "problem") return this.#recordResult(place, result, renderProblem(result.problem));
    const number = this.orderNumbers && orderNumberOf(result);
    if (number !== undefined) this.orderNumbers?.push(number);
    // Keep only the status, and not the order object: with a hundred lines, the object is larger than its JSON.
    const status = position === undefined ? { replayed } : { position, replayed };
    this.#recordResult(place, status, renderResult(this.#viewContext, result));
  }

  #recordResult(place: number, status: ChangeStatus, json: string): void {
    this.statuses[place] = status;
    this.reply.setResult(place, json);
    if (--this.#pendingOrderCount > 0) return;
    const nowMs = this.#context.now();
    this.durationMs = nowMs - (this.#submittedMs ?? nowMs);
    this.#completed.resolve();
  }
}
