/**
 * One write request of a simulated client, retried until it is answered. It uses a key of its own, or the key that
 * the front-end assigned. Some requests are repeated after their answer, which must be the same. Some are abandoned
 * after an answer that they certainly had no effect, and then must not have had one.
 */

import { fields, optionalText } from "../../../src/client/fields.ts";
import { parseBody, parseRefusal } from "../../../src/client/parse.ts";
import { assert, present } from "../../../src/lib/assert.ts";
import type { Operation } from "../../check/history.ts";
import type { Situation } from "../world/coverage.ts";
import type { Reply } from "../world/http-client.ts";
import type { Clients } from "./clients.ts";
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
const retryMs = 300;
const repeatWithinMs = 2_000;
const abandonChance = 0.3;
const repeatChance = 0.08;

export function positionOf({ headers }: Reply): number {
  const position = Number(headers.get("bazaar-position") ?? Number.NaN);
  assert(Number.isSafeInteger(position), "a reply has its position");
  return position;
}

/** The fields of a refusal; for an order with several lines also the item that caused it. */
export function refusalOf(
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

/** Resolves with the answer; with `undefined` if the client gave up. */
export async function writeUntilAnswered(
  clients: Clients,
  options: WriteOptions,
  firstPort: number,
): Promise<Operation | undefined> {
  const { http, schedule, ports } = clients;
  const { write, isRequired = false } = options;
  const count = (situation: Situation): void => {
    if (write.asked.op === "order") clients.coverage.reached(situation);
  };
  const began = schedule.now;
  let { key } = options;
  /** An attempt ended without an answer. */
  let mayHaveHappened = false;
  for (let port = firstPort; schedule.now - began <= retryForMs; port = schedule.pick(ports)) {
    const start = http.nowNs;
    if (write.asked.op === "order") clients.events.sent(port, 1);
    const outcome = await clients.send(port, write.request, key);
    const status = outcome.kind === "reply" ? outcome.status : undefined;
    if (outcome.kind === "reply" && status !== 503 && status !== 504) {
      if (key === undefined) count("an order without a key was answered");
      key ??= outcome.headers.get("idempotency-key");
      const operation = recordAnswer(clients, { ...options, key }, outcome, start);
      clients.answered(operation);
      // The market may forget an assigned key as soon as its answer was delivered.
      if (options.key !== undefined && schedule.chance(repeatChance))
        void useKeyAgain(clients, { ...options, key: options.key });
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
      // Without a key, the outcome cannot be found out.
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

/** Calls `writeUntilAnswered` with a new key and a random front-end. */
export function writeWithKey(clients: Clients, client: number, write: Write): Promise<Operation | undefined> {
  const options = { client, write, key: clients.newKey() };
  return writeUntilAnswered(clients, options, clients.schedule.pick(clients.ports));
}

/** After the answer: ask for it again, or use the key for a different request, which must be refused. */
async function useKeyAgain(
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
    position: headers.has("bazaar-position") ? positionOf(reply) : null,
  };
  let operation: Operation;
  if (status === 200) {
    if (headers.get("idempotent-replayed") === "true") coverage.reached("an answer was replayed");
    operation = { ...asked, ...write.told(parsed.data) };
  } else {
    assert(status === 409, () => `a write (${asked.op}) was answered ${status} ${body}`);
    if (asked.op === "order") coverage.reached("an order was refused by the market");
    operation = { ...asked, ...(write.refused?.(parsed.error) ?? refusalOf(parsed.error, status, asked)) };
  }
  clients.record(operation);
  return operation;
}
