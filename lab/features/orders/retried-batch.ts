/**
 * A simulated client that sends a batch of orders in one request. It retries with the same idempotency key until every
 * order is placed or refused, and checks that retries give the same result. The reply lacks each order's log position,
 * so the client then fetches that by order number.
 */

import { fields, list } from "../../../src/client/fields.ts";
import { parseBody, parseOrder, parseRefusal } from "../../../src/client/parse.ts";
import { assert } from "../../../src/lib/assert.ts";
import type { Operation } from "../../check/history.ts";
import type { Clients } from "../../sim/market/clients.ts";
import type { OrderRequest } from "../../sim/market/order-requests.ts";
import { refusalHistoryFields, replyPosition, retryForMs } from "../../sim/market/retried-write.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { okBody, retryMs, untilAnswered } from "../../sim/market/until-answered.ts";
import { batchRequest, orderWrite, type Write } from "../../sim/market/writes.ts";

export const batchSituations = [
  "a batch was answered",
  "a batch was asked for again after its answer",
  "a batch's key was used for something else, and refused",
] as const;

type BatchSimulationContext = SimulationContext<(typeof batchSituations)[number]>;

/** One order of the batch. */
interface BatchOrder {
  readonly write: Write;
  /**
   * The order as the history records it. Its `key` only identifies the order in the history, and is never sent to the
   * market.
   */
  readonly asked: Omit<Operation, "start" | "end" | "status">;
  /** Whether an attempt ended without an answer, so that the order may have been placed. */
  mayHaveHappened: boolean;
  /** The order's number, or why it was refused. */
  outcome: number | string | undefined;
}

/** The delays before a retry. Some are long, so that the market's clock advances in between. */
const batchRetryDelaysMs = [300, 300, 3_000] as const;
const abandonChance = 0.3;
const repeatChance = 0.2;
const reuseKeyChance = 0.2;

/** Sends a batch of at least two orders. */
export async function sendBatchUntilDecided(
  scene: BatchSimulationContext,
  client: number,
  orderRequests: readonly OrderRequest[],
  key: string,
): Promise<void> {
  const { clients } = scene;
  const { http, schedule, ports } = clients;
  const parts = orderRequests.map((orderRequest, i): BatchOrder => {
    const write = orderWrite(orderRequest);
    const asked = { client, ...write.asked, key: `${key}, order ${i}` };
    return { write, asked, mayHaveHappened: false, outcome: undefined };
  });
  const began = schedule.now;
  while (schedule.now - began <= retryForMs) {
    const start = http.nowNs;
    const port = schedule.pick(ports);
    clients.events.sent(port, parts.length);
    const outcome = await clients.send(port, batchRequest(orderRequests), key);
    if (outcome.kind === "reply" && outcome.status === 200) recordAnswers(scene, parts, outcome.body, start);
    else if (outcome.kind === "lost" || (outcome.kind === "reply" && outcome.status === 504))
      for (const part of parts) recordUnknownOutcome(clients, part, start);
    else if (outcome.kind === "reply")
      assert(outcome.status === 503, () => `a batch was answered ${outcome.status} ${outcome.body}`);
    const open = parts.filter((part) => part.outcome === undefined);
    if (open.length === 0 && !schedule.chance(repeatChance)) {
      if (schedule.chance(reuseKeyChance)) await assertKeyReuseRefused(scene, orderRequests, key);
      return;
    }
    // The client may give up, but only if it is certain that none of the remaining orders was placed.
    if (open.length > 0 && !open.some((part) => part.mayHaveHappened) && schedule.chance(abandonChance))
      return;
    await clients.waitToRetry(schedule.pick(batchRetryDelaysMs) * (0.5 + schedule.random()));
  }
}

/**
 * Sends a different request (a longer batch, a shorter one, or a single order) with the batch's idempotency key, and
 * asserts that the market refuses it.
 */
async function assertKeyReuseRefused(
  { clients, reached }: BatchSimulationContext,
  orderRequests: readonly OrderRequest[],
  key: string,
): Promise<void> {
  const { schedule, ports } = clients;
  const [first] = orderRequests as [OrderRequest];
  const others = [
    batchRequest([...orderRequests, first]),
    batchRequest(orderRequests.slice(0, -1)),
    orderWrite(first).request,
  ];
  const outcome = await clients.send(schedule.pick(ports), schedule.pick(others), key);
  if (outcome.kind !== "reply" || outcome.status >= 500) return;
  reached("a batch's key was used for something else, and refused");
  const { status, body } = outcome;
  const isRefused = status === 422 || (status === 200 && refusesEachOrder(body));
  assert(isRefused, () => `another request under a batch's key was answered ${status} ${body}`);
}

/**
 * Whether a 200 reply to a batch refuses every order, each with `idempotency-key-reused` or a 5xx. A batch with a
 * reused key normally gets a single 422. It gets this reply if the leader died while refusing the orders.
 */
function refusesEachOrder(body: string): boolean {
  return list(parseBody(body).data, "the batch's answer").every((answer) => {
    const { error } = fields(answer, "an answer of the batch");
    if (error === undefined) return false;
    const { reason, status } = parseRefusal(error, 0);
    return reason === "idempotency-key-reused" || status >= 500;
  });
}

function recordUnknownOutcome(clients: Clients, part: BatchOrder, start: number): void {
  if (part.outcome !== undefined) return;
  part.mayHaveHappened = true;
  clients.record({ ...part.asked, start, end: null, status: null });
}

function recordAnswers(
  scene: BatchSimulationContext,
  parts: readonly BatchOrder[],
  body: string,
  start: number,
): void {
  const { clients, reached } = scene;
  reached("a batch was answered");
  const answers = list(parseBody(body).data, "the batch's answer");
  assert(answers.length === parts.length, "a batch has an answer for each of its orders");
  const end = clients.http.nowNs;
  for (const [i, part] of parts.entries()) {
    const { data, error } = fields(answers[i], "an answer of the batch");
    if (error === undefined) {
      const { number } = parseOrder(data);
      const placed = { ...part.write.told(data, false), number };
      if (recordOutcome(scene, part, number))
        void fetchAndRecordPosition(clients, part, placed, { start, end });
      continue;
    }
    const { reason, status } = parseRefusal(error, 0);
    if (status === 504) recordUnknownOutcome(clients, part, start);
    if (status >= 500 || !recordOutcome(scene, part, reason)) continue;
    assert(status === 409, () => `an order of a batch was answered ${status} ${reason}`);
    const operation = {
      ...part.asked,
      start,
      end,
      status,
      ...refusalHistoryFields(error, status, part.asked),
    };
    clients.record(operation);
    clients.answered(operation);
  }
}

/**
 * Stores an order's outcome, and returns true the first time. Asserts that the answer to a retry reports the same
 * outcome.
 */
function recordOutcome(
  { reached }: BatchSimulationContext,
  part: BatchOrder,
  outcome: number | string,
): boolean {
  const before = part.outcome;
  part.outcome = outcome;
  const isSame = before === undefined || before === outcome;
  assert(isSame, () => `an order of a batch came to ${before}, and then to ${outcome}`);
  if (before !== undefined) reached("a batch was asked for again after its answer");
  return before === undefined;
}

/**
 * Fetches the log position of an order that a batch placed, and records the order in the history. Until the position is
 * known, the history lists the order with an unknown outcome.
 */
async function fetchAndRecordPosition(
  clients: Clients,
  { asked }: BatchOrder,
  placed: Partial<Operation> & { readonly number: number },
  times: { readonly start: number; readonly end: number },
): Promise<void> {
  const { schedule, ports } = clients;
  const { number } = placed;
  clients.record({ ...asked, ...times, end: null, status: null });
  const reply = await untilAnswered(
    () => clients.send(schedule.pick(ports), { method: "GET", url: `/orders/${number}` }),
    () => clients.waitToRetry(retryMs),
    ({ status }) => status === 503,
  );
  okBody(reply, `order ${number} of a batch`);
  const operation = { ...asked, ...placed, ...times, status: 200, position: replyPosition(reply) };
  clients.record(operation);
  clients.answered(operation);
}
