/**
 * Simulated clients of a published protocol. Each sends one request at a time, and records a history
 * (lab/check/history.ts) without log positions. An order is never retried, because this protocol has no idempotency
 * keys.
 */

import { parseBody, parseItems } from "../../../src/client/parse.ts";
import { assert } from "../../../src/lib/assert.ts";
import type { Operation } from "../../check/history.ts";
import type { Schedule } from "../machines/schedule.ts";
import type { Request } from "../modules/http.ts";
import { answerFacts } from "../world/answer-facts.ts";
import { createHttpClient } from "../world/http-client.ts";
import { referenceOfClient } from "../world/order-effects.ts";
import type { PlannedRequest } from "./workload.ts";

export interface CourseShoppersOptions {
  readonly resource: string;
  readonly items: readonly string[];
  readonly port: number;
  /** Whether the clients query the orders that were acknowledged. */
  readonly queriesOrders: boolean;
  /** Called when an order is sent. */
  readonly onOrder: () => void;
}

/** The client's request timeout. It is longer than the time for which the front-end retries a request. */
const timeoutMs = 20_000;
const pauseMs = 150;
/** The least time between two requests of a client. The checker takes operations that touch for concurrent. */
const requestGapMs = 0.01;
/** The pause before a failed read is retried, during the final reads of all items and orders. */
const retryMs = 500;

/** The statuses with which each kind of request may be answered. A 500 is no answer. */
const expectedStatuses: Readonly<Record<string, readonly number[]>> = {
  read: [200],
  query: [200, 404],
  order: [200, 409],
};

export function createCourseShoppers(schedule: Schedule, options: CourseShoppersOptions) {
  const { resource, items, port } = options;
  const http = createHttpClient(schedule);
  const history: Operation[] = [];
  const answeredAt: number[] = [];
  const knownOrderNumbers = new Set<number>();
  let lastClientId = 0;
  let busyClients = 0;
  let isStopped = false;

  async function runClient(act: (client: number) => Promise<void>): Promise<void> {
    busyClients++;
    await act(++lastClientId);
    busyClients--;
  }

  /** Resolves to the recorded operation, or to `undefined` if there was no answer. Then only an order is recorded. */
  async function send(
    asked: Omit<Operation, "start" | "end" | "status">,
    request: Request,
  ): Promise<Operation | undefined> {
    const [start, isOrder] = [http.nowNs, asked.op === "order"];
    const answer = http.request(port, request, timeoutMs);
    if (isOrder) options.onOrder();
    const outcome = await answer;
    const ended =
      outcome.kind === "reply" ? { end: http.nowNs, status: outcome.status } : { end: null, status: null };
    if (outcome.kind !== "reply" || outcome.status === 500) {
      if (isOrder) history.push({ ...asked, start, ...ended });
      return undefined;
    }
    const { status, body } = outcome;
    assert(
      expectedStatuses[asked.op]?.includes(status) === true,
      () => `${request.url} was answered ${status} ${body}`,
    );
    const operation = { ...asked, start, ...ended, ...answerFacts(asked.op, outcome) };
    history.push(operation);
    if (isOrder) answeredAt.push(schedule.now);
    if (options.queriesOrders && operation.number !== undefined) knownOrderNumbers.add(operation.number);
    return operation;
  }

  const readItem = (client: number, item: string) =>
    send({ client, op: "read", item }, { method: "GET", url: `/${resource}/${item}` });
  const readOrder = (client: number, number: number) =>
    send({ client, op: "query", number }, { method: "GET", url: `/orders/${number}` });

  function sendPlanned(client: number, { item, quantity }: PlannedRequest): Promise<unknown> {
    if (quantity === undefined) return readItem(client, item);
    const body = JSON.stringify({ name: item, quantity, reference: referenceOfClient(client) });
    return send(
      { client, op: "order", item, side: "buy", quantity },
      { method: "POST", url: "/orders", body },
    );
  }

  return {
    history,
    answeredAt,
    /** Whether a client still waits for an answer. */
    get isBusy(): boolean {
      return busyClients > 0;
    },
    /** Start a client that sends these requests when they are due, and reads at random in between. */
    start: (plans: readonly PlannedRequest[]): Promise<void> =>
      runClient(async (client) => {
        const left = plans.toSorted((a, b) => a.dueMs - b.dueMs);
        while (!isStopped) {
          const restMs = schedule.random() * 2 * pauseMs;
          const due = (left[0]?.dueMs ?? Infinity) <= schedule.now + restMs ? left.shift() : undefined;
          await http.wait(due ? Math.max(requestGapMs, due.dueMs - schedule.now) : restMs);
          if (due) await sendPlanned(client, due);
          else if (knownOrderNumbers.size > 0 && schedule.chance(0.4))
            await readOrder(client, schedule.pick([...knownOrderNumbers]));
          else await readItem(client, schedule.pick(items));
        }
      }),
    stop(): void {
      isStopped = true;
    },
    /** Read every item and every known order, each until it is answered. */
    readEverything: (): Promise<void> =>
      runClient(async (client) => {
        for (const item of items) await http.insist(retryMs, () => readItem(client, item));
        for (const number of [...knownOrderNumbers].sort((a, b) => a - b))
          await http.insist(retryMs, () => readOrder(client, number));
      }),
    /**
     * Lists all items `times` times. No design caches this list, so each one comes from the next catalog. Each row is
     * recorded as a read of its item.
     */
    listItems: (times: number): Promise<void> =>
      runClient(async (client) => {
        for (let i = 0; i < times; i++) {
          await http.wait(pauseMs);
          const start = http.nowNs;
          const outcome = await http.request(port, { method: "GET", url: `/${resource}` }, timeoutMs);
          assert(
            outcome.kind === "reply" && outcome.status === 200,
            "the items are listed after all faults have ended",
          );
          for (const { name: item, quantity, volume, priceMinor } of parseItems(
            parseBody(outcome.body).data,
          )) {
            const value = { quantity, volume, priceMinor };
            history.push({ client, op: "read", item, start, end: http.nowNs, status: 200, value });
          }
        }
      }),
  };
}
