/**
 * One write request of a simulated client, retried until it is answered. It uses the client's own idempotency key, or
 * the one that the front-end assigned. Some requests are repeated after their answer, and must get the same answer.
 * Some are abandoned after a 503, which says that they had no effect; the checkers then verify that.
 */

import { fields, optionalText } from "../../../src/client/fields.ts";
import { parseBody, parseRefusal } from "../../../src/client/parse.ts";
import { assert, present } from "../../../src/lib/assert.ts";
import type { Operation } from "../../check/history.ts";
import type { Situation } from "../world/coverage.ts";
import type { Reply } from "../world/http-client.ts";
import type { Clients } from "./clients.ts";
import { retryMs } from "./until-answered.ts";
import type { Write } from "./writes.ts";

export interface WriteOptions {
  readonly client: number;
  readonly write: Write;
  /** The idempotency key. If it is `undefined`, the front-end assigns a key and returns it in the answer. */
  readonly key: string | undefined;
  /** Never abandon the request. */
  readonly isRequired?: boolean;
}

/** A client gives up after this time. */
export const retryForMs = 60_000;
const repeatWithinMs = 2_000;
const abandonChance = 0.3;
const repeatChance = 0.08;

/** Whether an import was in the way. A retry under the same idempotency key gets this refusal again. */
export const isBlockedByImport = ({ status, body }: Reply): boolean =>
  status === 409 && ["import-in-progress", "import-dropped"].includes(JSON.parse(body).error.reason);

export function replyPosition({ headers }: Reply): number {
  const position = Number(headers.get("bazaar-position") ?? Number.NaN);
  assert(Number.isSafeInteger(position), "a reply has its position");
  return position;
}

/**
 * Extracts from an error reply the fields that the history records. For an order with several lines, they include the
 * item that caused the refusal.
 */
export function refusalHistoryFields(
  error: unknown,
  status: number,
  { lines }: Pick<Operation, "lines">,
): Pick<Operation, "reason" | "value" | "item"> {
  const { reason, available, priceMinor } = parseRefusal(error, status);
  const value = {
    ...(available !== undefined && { quantity: available }),
    ...(priceMinor !== undefined && { priceMinor }),
  };
  const item = lines === undefined ? undefined : optionalText(fields(error, "a refusal"), "name");
  return { reason, ...(Object.keys(value).length > 0 && { value }), ...(item !== undefined && { item }) };
}

/**
 * Sends a write, by default to a random front-end, until it is answered. Resolves to the recorded operation, or to `undefined` if the
 * client gave up.
 */
export async function writeUntilAnswered(
  clients: Clients,
  options: WriteOptions,
  firstPort = clients.schedule.pick(clients.ports),
): Promise<Operation | undefined> {
  const { http, schedule, ports } = clients;
  const { write, isRequired = false } = options;
  const count = (situation: Situation): void => {
    if (write.asked.op === "order") clients.coverage.reached(situation);
  };
  const began = schedule.now;
  let { key } = options;
  /** Whether an earlier attempt ended without a definite answer, so that the write may have taken effect. */
  let mayHaveHappened = false;
  for (let port = firstPort; schedule.now - began <= retryForMs; port = schedule.pick(ports)) {
    const start = http.nowNs;
    if (write.asked.op === "order") clients.events.sent(port, 1);
    const outcome = await clients.send(port, write.request, key);
    const status = outcome.kind === "reply" ? outcome.status : undefined;
    // The checkers do not know imports. They still notice if a write that is left out here has had an effect.
    if (outcome.kind === "reply" && isBlockedByImport(outcome)) return undefined;
    if (outcome.kind === "reply" && status !== 503 && status !== 504) {
      if (key === undefined) count("an order without a key was answered");
      key ??= outcome.headers.get("idempotency-key");
      const operation = recordAnswer(clients, { ...options, key }, outcome, start);
      clients.answered(operation);
      // Only reuse idempotency keys that the client chose. The market may forget a key that it assigned as soon as the
      // answer is delivered. A payment in doubt decides nothing, and leaves its key unused.
      if (
        options.key !== undefined &&
        schedule.chance(repeatChance) &&
        operation.reason !== "payment-in-doubt"
      )
        void reuseIdempotencyKey(clients, { ...options, key: options.key });
      return operation;
    }
    if (outcome.kind === "reply" && status === 504) {
      count("an order's outcome was unknown");
      key ??= present(outcome.headers.get("idempotency-key"), "a key of what may have happened");
    }
    if (outcome.kind === "lost" || status === 504) {
      count("an order was not answered");
      const asked = { client: options.client, ...write.asked, ...(key !== undefined && { key }) };
      clients.record({ ...asked, start, end: null, status: null, position: null });
      // Without an idempotency key, the client can neither retry safely nor learn the outcome.
      if (key === undefined) return undefined;
      mayHaveHappened = true;
    } else if (status === 503) {
      count("an order was refused for want of a leader");
      if (!isRequired && !mayHaveHappened && schedule.chance(abandonChance)) {
        count("an order that certainly had not happened was let be");
        return undefined;
      }
    }
    count("an order was sent again under its key");
    await clients.waitToRetry(schedule.random() * retryMs);
  }
  return undefined;
}

export const writeWithNewKey = (clients: Clients, client: number, write: Write) =>
  writeUntilAnswered(clients, { client, write, key: clients.newIdempotencyKey() });

/**
 * Reuses the idempotency key of an answered write. It either repeats the same request, which must get the same answer,
 * or sends a different one, which must be refused.
 */
async function reuseIdempotencyKey(
  clients: Clients,
  options: WriteOptions & { readonly key: string },
): Promise<void> {
  const { http, schedule, ports, coverage } = clients;
  const { write, key } = options;
  await http.wait(schedule.random() * repeatWithinMs);
  const isOther = schedule.chance(0.3);
  const start = http.nowNs;
  const request = isOther ? schedule.pick(write.others) : write.request;
  const outcome = await clients.send(schedule.pick(ports), request, key);
  if (outcome.kind !== "reply" || outcome.status >= 500) return;
  if (isOther) {
    coverage.reached("a key was used for another order, and refused");
    const { status, body } = outcome;
    assert(status === 422, () => `another write under the key ${key} was answered ${status} ${body}`);
  } else {
    coverage.reached("an order was asked for again after its answer");
    recordAnswer(clients, options, outcome, start);
  }
}

/** Add the answer to the history. */
function recordAnswer(
  clients: Clients,
  { client, write, key }: WriteOptions,
  reply: Reply,
  start: number,
): Operation {
  const { http, coverage } = clients;
  const { status, body, headers } = reply;
  const parsed = parseBody(body);
  const asked: Operation = {
    client,
    ...write.asked,
    ...(key !== undefined && { key }),
    start,
    end: http.nowNs,
    status,
    position: headers.has("bazaar-position") ? replyPosition(reply) : null,
  };
  let operation: Operation;
  if (status === 200) {
    const isReplayed = headers.get("idempotent-replayed") === "true";
    if (isReplayed) coverage.reached("an answer was replayed");
    operation = { ...asked, ...write.told(parsed.data, isReplayed) };
  } else {
    assert(status === 409, () => `a write (${asked.op}) was answered ${status} ${body}`);
    if (asked.op === "order") coverage.reached("an order was refused by the market");
    operation = {
      ...asked,
      ...(write.refused?.(parsed.error) ?? refusalHistoryFields(parsed.error, status, asked)),
    };
  }
  clients.record(operation);
  return operation;
}
