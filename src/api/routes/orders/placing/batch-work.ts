/**
 * Estimates the processor time that a batch of orders needs, before the batch begins. One order line may take units of
 * twenty other items, at many locations. The front-end does not know that, so it asks the leader.
 *
 * A batch that could not finish in time is refused. Retrying would not finish it either, because each retry would use
 * up its time on replaying the earlier replies.
 */

import type { EncodedOrders } from "../../../../features/orders/encoded-orders.ts";
import { varint } from "../../../../lib/codec.ts";
import type { Query } from "../../../../protocol/reads/read-request.ts";
import { tryReadRows } from "../../../http/reads/decoding.ts";
import { type HttpContext, recordWait, sentIdempotencyKey } from "../../../http/request/http-context.ts";
import { batchLimits } from "../../../http/request/limits.ts";
import { notSubmitted, type Problem, problem } from "../../../http/request/problem.ts";
import type { AdmittedBatch } from "../../../http/services/batch-scheduler.ts";
import type { ChangeContext } from "../../../http/writes/change-context.ts";
import { identifyRequest } from "../../../http/writes/request-identity.ts";

const integerCodec = varint();

/**
 * Increases each order's estimated processing cost to account for bundle components and stock locations. Resolves to an
 * error if the batch must be refused.
 */
export async function addStockCostEstimates(
  context: ChangeContext,
  http: HttpContext,
  orders: EncodedOrders,
  deadlineMs: number,
): Promise<Problem | undefined> {
  const { replicas, batchWindow } = context;
  // Skip the estimate if the market has no bundles or locations. Also skip it without a leader, because
  // `identifyRequest` then refuses the batch at once.
  if (!replicas.hasParts || replicas.admission(context.now(), 0) === "leaderless") return undefined;
  const hasKey = sentIdempotencyKey(http.request) !== undefined;
  let work = 0;
  let isRepeated = false;
  for (let place = 0; place < orders.count;) {
    const { to } = orders.partFrom(place, batchWindow.partWork);
    const added = await askLeader(
      context,
      http,
      { kind: "stock-work", orders: orders.bodies(place, to) },
      "stale",
      deadlineMs,
    );
    if (!added?.length) return hasKey ? notSubmitted.withKey : notSubmitted.withoutKey;
    for (const more of added) {
      orders.addWork(place, more);
      work += orders.workOf(place);
      if (work > batchLimits.work && !isRepeated) {
        const begun = hasKey && (await wasBatchAcceptedBefore(context, http, orders, deadlineMs));
        if (begun !== true) return begun === false ? batchTooCostlyProblem(place) : begun;
        isRepeated = true;
      }
      place++;
    }
  }
  return undefined;
}

/**
 * An order searches the waiting lists of all bundles that share its stock. This adds that cost to a batch that has begun,
 * so that its parts become smaller, and other orders can pass between them. The cost counts towards no limit, because
 * the sender cannot know of the lists.
 */
export async function addWaitingListCosts(
  context: ChangeContext,
  http: HttpContext,
  orders: EncodedOrders,
  batch: AdmittedBatch,
): Promise<void> {
  const { replicas, batchWindow } = context;
  if (!replicas.hasParts) return;
  for (let place = 0; place < orders.count;) {
    const { to } = orders.partFrom(place, batchWindow.partWork);
    const query = { kind: "waiting-list-work", orders: orders.bodies(place, to) } as const;
    const added = await askLeader(context, http, query, "stale", batch.deadlineMs);
    if (!added?.length) return;
    for (const more of added) {
      orders.addWork(place++, more);
      batch.unfinishedWork += more;
    }
  }
}

function batchTooCostlyProblem(fitting: number): Problem {
  return problem(
    "too-large",
    `This batch would take too long to process, because it involves too many items and locations. No order was placed. Split it: the first ${fitting} orders fit into one batch.`,
  );
}

/**
 * Whether an earlier request with this idempotency key was accepted. If so, the retry must be accepted too, even if the
 * batch has become too costly, for example because its bundles have grown. After a refusal, the client would place the
 * same orders again under new keys.
 */
async function wasBatchAcceptedBefore(
  context: ChangeContext,
  http: HttpContext,
  orders: EncodedOrders,
  deadlineMs: number,
): Promise<boolean | Problem> {
  const identity = identifyRequest(context, http, context.now(), {
    count: orders.count,
    content: orders.contentHash(),
  });
  if ("status" in identity) return identity;
  const id = identity.id(0);
  // This idempotency key was issued by a front-end, which issues keys only for batches that it has accepted.
  if (id.kind === "session") return true;
  const positions = await askLeader(
    context,
    http,
    { kind: "answered-at", key: id.key },
    "latest",
    deadlineMs,
  );
  return positions === undefined ? notSubmitted.withKey : positions.length > 0;
}

/** Sends a query to the leader. Resolves to `undefined` if it does not answer in time. */
function askLeader(
  context: ChangeContext,
  http: HttpContext,
  query: Query,
  freshness: "stale" | "latest",
  deadlineMs: number,
): Promise<readonly number[] | undefined> {
  const askedMs = context.now();
  if (askedMs >= deadlineMs) return Promise.resolve(undefined);
  return new Promise((resolve) => {
    context.replicas.ask(query, { kind: freshness }, "leader", deadlineMs, (found) => {
      recordWait(http, "read replica", askedMs);
      if (found.kind === "rows") return resolve(tryReadRows(found.rows, integerCodec));
      context.batchWindow.markUnanswered();
      resolve(undefined);
    });
  });
}
