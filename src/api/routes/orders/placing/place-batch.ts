/**
 * `POST /orders/batch`: places many orders in one request, each with its own result. A batch may have 190,000 lines, so
 * all work on it is done in short steps, and other requests are handled in between. A blocked front-end could not renew
 * its lease, and every order in the market would have to wait for it.
 */

import { onAbandoned } from "../../../http/request/abandoned-request.ts";
import {
  recordWait,
  rejectRequest,
  respondInParts,
  respondInternalError,
  respondProblem,
  serverTiming,
} from "../../../http/request/http-context.ts";
import { readJsonBytes } from "../../../http/request/json-body.ts";
import { countError } from "../../../http/request/metrics.ts";
import type { Problem } from "../../../http/request/problem.ts";
import { actorForCommands, type Call, getOutcomeCounts } from "../../../http/route.ts";
import {
  type ChangeStatus,
  changeHeaders,
  countResult,
  markRepliesKeptOrDelivered,
  rejectChange,
} from "../../../http/writes/change-result.ts";
import {
  identifyRequest,
  type RequestIdentity,
  whenIdempotencyKeyReadable,
} from "../../../http/writes/request-identity.ts";
import { viewContextForCaller } from "../../../http/writes/submit-change.ts";
import { withAdmission } from "../../../services/waiting-room/ticket.ts";
import { readBatchBody } from "./batch-body.ts";
import { BatchSubmission } from "./batch-submission.ts";
import { addStockCostEstimates, addWaitingListCosts } from "./batch-work.ts";
import { ordersProblem } from "./place-order.ts";

export function placeBatch(call: Call): void {
  const { context, http } = call;
  let isAbandoned = false;
  onAbandoned(http, () => {
    isAbandoned = true;
    context.batchWindow.hurry();
  });
  /** Answers with 500 and rethrows. The resulting unhandled rejection deliberately ends the process. */
  const fail = (error: unknown): never => {
    respondInternalError(http);
    throw error;
  };
  const place = async (bytes: Buffer): Promise<void> => {
    // Time spent in the queue normally extends a batch's deadline. It does not if the client has disconnected, because
    // the client's retry may be waiting behind this batch.
    const turnMs = isAbandoned ? http.startedMs : context.now();
    await new Promise<void>((resolve) => whenIdempotencyKeyReadable(context, http, resolve));
    const batch = await readBatchBody(bytes, context.batchWindow.pause, (order) =>
      withAdmission(context, order),
    );
    if ("status" in batch) return rejectRequest(http, batch);
    const refused = ordersProblem(context, http, batch);
    if (refused !== undefined) return rejectRequest(http, refused);
    const { orders } = batch;
    const { startedMs } = http;
    const unfit = await addStockCostEstimates(
      context,
      http,
      orders,
      context.batchWindow.deadline(startedMs, turnMs),
    );
    if (unfit !== undefined) return rejectChange(context, http, unfit, getOutcomeCounts(call), orders.count);
    const { count, work } = orders;
    const identity = identifyRequest(context, http, context.now(), {
      count,
      content: orders.contentHash(),
    });
    if ("status" in identity) return rejectChange(context, http, identity, getOutcomeCounts(call), count);
    const admitted = context.batchWindow.begin(work, startedMs, turnMs);
    await addWaitingListCosts(context, http, orders, admitted);
    const submission = new BatchSubmission(
      context,
      identity,
      orders,
      admitted,
      actorForCommands(http),
      viewContextForCaller(context, http),
    );
    submission.orderNumbers = http.logged?.startOrderList();
    submission.observers = http.logged?.observers;
    const submittedMs = context.now();
    await submission.run();
    recordWait(http, "commit", submittedMs, submittedMs + submission.durationMs);
    // Send the reply in the background, so that the next large batch need not wait until this client has read it.
    void answerBatch(call, identity, submission).then(() => context.batchWindow.end(admitted), fail);
    return undefined;
  };
  readJsonBytes(http, (bytes) => place(bytes).catch(fail));
}

/**
 * Returns an error for the batch as a whole, if there is one. That is the case if all orders failed with the same 5xx
 * error, or if the batch's idempotency key was used for a different request and no order was newly executed.
 */
function wholeBatchProblem(statuses: readonly ChangeStatus[]): Problem | undefined {
  return (
    (statuses.every(isReplayedOrKeyReused) ? statuses.find(isKeyReused)?.problem : undefined) ??
    sharedServerError(statuses)
  );
}

function isKeyReused({ problem }: ChangeStatus): boolean {
  return problem?.reason === "idempotency-key-reused";
}

function isReplayedOrKeyReused(order: ChangeStatus): boolean {
  return order.replayed || isKeyReused(order);
}

function sharedServerError(statuses: readonly ChangeStatus[]): Problem | undefined {
  const problem = statuses[0]?.problem;
  if (problem === undefined || problem.status < 500) return undefined;
  return statuses.every((order) => order.problem === problem) ? problem : undefined;
}

async function answerBatch(
  call: Call,
  identity: RequestIdentity,
  { statuses, reply }: BatchSubmission,
): Promise<void> {
  const { context, http } = call;
  const counts = getOutcomeCounts(call);
  const failure = wholeBatchProblem(statuses);
  const status = failure?.status ?? 200;
  let position = 0;
  let replayed = true;
  markRepliesKeptOrDelivered(identity, status, statuses);
  for (const order of statuses) {
    countResult(counts, order);
    if (failure === undefined && order.problem !== undefined) countError(context.metrics, order.problem);
    replayed &&= order.replayed;
    position = Math.max(position, order.position ?? 0);
  }
  const headers = changeHeaders(identity, status, undefined, replayed);
  if (position > 0) headers.push("bazaar-position", String(position));
  headers.push("server-timing", serverTiming(http, context.now()));
  if (failure !== undefined) respondProblem(http, failure, headers);
  else await respondInParts(http, 200, reply.parts, headers, context.batchWindow.pause);
}
