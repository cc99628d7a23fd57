/** Customers who check out, and are mostly erased soon afterwards, while their changes are still being delivered. */
import { present } from "../../../src/lib/assert.ts";
import type { ItemDefinition } from "../../../src/market/definition/definition.ts";
import type { Clients } from "../../sim/market/clients.ts";
import { replyPosition } from "../../sim/market/retried-write.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { FeedChange } from "./model-record.ts";
import { requestJson, sendUntilAnswered } from "./requests.ts";

export const pennant: ItemDefinition = { name: "Pennant", priceMinor: 900, quantity: 40 };

const clientId = 7_000_000;
const holdSeconds = 1_800;

/** Holds a pennant, and releases or buys it. Resolves to the number of the order, if there is one. */
export async function checkOut(clients: Clients, customer: string): Promise<number | undefined> {
  const { schedule } = clients;
  const basket = {
    lines: [{ name: pennant.name, quantity: 1 }],
    customer,
    reference: `basket of ${customer}`,
    metadata: { recipient: customer },
    expiresIn: holdSeconds,
  };
  const held = await sendUntilAnswered(clients, jsonRequest("POST", "/holds", basket), "insufficient-stock");
  if (held === undefined) return undefined;
  const path = `/holds/${JSON.parse(held.body).data.id}`;
  if (schedule.chance(0.2)) {
    await requestJson(clients, { method: "DELETE", url: path });
    return undefined;
  }
  const number = await sendRecorded(clients, "order", `${path}/confirm`);
  if (schedule.chance(0.4))
    await requestJson(clients, jsonRequest("PATCH", `/orders/${number}`, { metadata: { bell: customer } }));
  return number;
}

/** Nobody pays the refund, so the customer can then be erased only by force. */
export const cancel = (clients: Clients, number: number): Promise<number> =>
  sendRecorded(clients, "cancel", `/orders/${number}/cancel`);

/** Records the operation for the general checkers, which must explain every order. Resolves to the order's number. */
async function sendRecorded(clients: Clients, op: "order" | "cancel", path: string): Promise<number> {
  const start = clients.http.nowNs;
  const reply = present(await sendUntilAnswered(clients, jsonRequest("POST", path, {})), "a reply");
  const number: number = JSON.parse(reply.body).data.number;
  const asked = { client: clientId, op, side: "buy", lines: [{ item: pennant.name, quantity: 1 }] } as const;
  clients.record({
    ...asked,
    start,
    end: clients.http.nowNs,
    status: 200,
    position: replyPosition(reply),
    number,
  });
  return number;
}

/** Resolves to false if the market refuses because of an unfinished order. */
export async function erase(
  clients: Clients,
  customer: string,
  force: boolean,
  after?: string,
): Promise<boolean> {
  const request = jsonRequest("POST", "/customers/forget", { customer, after, force });
  const reply = await sendUntilAnswered(clients, request, force ? undefined : "orders-unfinished");
  if (reply === undefined) return false;
  const { next } = JSON.parse(reply.body).data;
  return next === undefined || erase(clients, customer, force, next);
}

/** Returns an order that lost its texts although its refund was due, unless it is among the `forced` ones. */
export function findErasedDebt(
  feed: readonly FeedChange[],
  forced: ReadonlySet<number | undefined>,
): number | undefined {
  const cancelled = new Set<number | undefined>();
  for (const { kind, order, orders = [] } of feed) {
    if (kind === "order-cancelled") cancelled.add(order?.number);
    const found =
      kind === "customer-erased"
        ? orders.find((each) => cancelled.has(each) && !forced.has(each))
        : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}
