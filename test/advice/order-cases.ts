/** Refusals of changes to an order: cancellations, returns, refunds and parcels. */

import assert from "node:assert/strict";
import { reverseRefund } from "../../src/processes/frontend/test-support/shop.test-support.ts";
import { type Attempt, firstLine } from "./attempt.ts";
import { after, type Cases, corrected, repeat, unblocked, wrongParameter } from "./case.ts";

const shipOne = (a: Attempt): Promise<unknown> => a.order("fulfillments", { lines: firstLine(1) });

/** Replaces the order in the path by one that sold 4 units to the market. */
export async function sellInstead(a: Attempt): Promise<void> {
  a.parameter = (await a.ok("POST /orders", { ...a.units(4), type: "sell" })).number;
}

/** Makes the `i`th change of the route's kind, and prepares the request for the next one. */
async function changeOnce(a: Attempt, i: number): Promise<void> {
  await a.ok(a.route, a.body);
  const next = (fields: object): unknown => Object.assign(a.body, fields);
  if (a.route.startsWith("PATCH")) next({ metadata: { gift: `${i}` } });
  if (a.route.endsWith("payment")) next({ reference: `pi_${i}` });
  if (/settle|resume/.test(a.route)) await a.readPurchase();
  if (a.route.endsWith("tracking")) next({ tracking: `UPS ${i}` });
  if (a.route.endsWith("correct")) next({ refundId: i + 1, refundMinor: 10 + i });
  if (a.route.endsWith("fulfillments")) await a.order("fulfillments/cancel", { id: i });
  if (a.route.endsWith("cancel")) {
    await a.order("fulfillments");
    next({ id: i + 1 });
  }
}

export const orderCases: Cases = {
  "order-not-found on forget": async (a) => {
    await a.refused(/There is no order 999999/, { customer: undefined, order: 999_999 });
    await a.retry({ order: (await a.ok("POST /orders", a.units(1))).number });
  },
  "orders-unfinished": async (a) => {
    const { number } = await a.ok("POST /orders", { ...a.units(1), customer: a.name });
    await a.refused(/Ship or cancel these orders/);
    await a.ok(`POST /orders/${number}/cancel`);
    await a.refused(/settle the purchase by hand/);
    const { version } = await a.ok(`GET /orders/${number}/purchase`);
    await a.ok(`POST /orders/${number}/purchase/settle`, { version });
    await a.retry();
  },
  "order-not-found": wrongParameter(999_999, /There is no order 999999/),
  "already-cancelled on refunds": async (a) => {
    await a.order("cancel");
    await a.refused(/To change what it refunds, use `refunds\/correct`/);
    await a.order("refunds/correct", { refundId: 1, refundMinor: 0 });
    await a.order("refunds", a.body);
  },
  "already-cancelled": async (a) => {
    if (a.route.includes("/fulfillments/")) await a.order("fulfillments/cancel", { id: 1 });
    await a.order("cancel");
    assert.equal(
      (await a.ok(`GET /orders/${await a.refused(/Order (\d+) was cancelled/)}`)).status,
      "cancelled",
    );
  },
  "nothing-to-write-off": after(
    sellInstead,
    corrected(
      () => ({ restock: false }),
      /Leave out the field (\w+)/,
      (_, field) => ({ [field]: undefined }),
    ),
  ),
  "order-fulfilled": unblocked(shipOne, /Return them first/, (a) =>
    a.order("return", a.returned(1, { fulfilled: true })),
  ),
  "metadata-too-large": async (a) => {
    const text = "x".repeat(450);
    await a.ok(a.route, { metadata: { a: text, b: text, c: text, d: text } });
    await a.refused(/setting them to null/, { lines: undefined, metadata: { e: text } });
    await a.retry({ metadata: { a: null, e: text } });
  },
  "purchase-changed on movements|payment|correct": async (a) => {
    await a.refused(/Read it again/, { version: 0 });
    await a.readPurchase();
    await a.retry();
  },
  "purchase-changed on refunds|return|cancel|exchange|refusal":
    "It takes an exchange between each of the front-end's look-ups of the purchase and its command.",
  "movement-refused on movements": corrected(
    () => ({ amountMinor: 401 }),
    /record a movement with "(\w+)": true/,
    (_, field) => ({ [field]: true }),
  ),
  "movement-refused on payment": async (a) => {
    await a.order("payment", { paid: "elsewhere", amountMinor: 100 });
    await a.refused(/a further payment with its "amountMinor"/);
    await a.order("movements", { amountMinor: 300, method: "provider", reference: a.name });
  },
  "movement-refused on settle": async (a) => {
    await a.order("payment", { paid: "provider", reference: a.name });
    await a.order("refunds", { refundMinor: 5 });
    const copy = async (refunds: readonly object[]) => {
      const { version } = await a.ok("GET /orders/:number/purchase");
      const { claim } = await a.order("purchase/copy", {
        version,
        payments: [{ id: a.name, receivedMinor: 400, refunds }],
      });
      await a.readPurchase();
      return claim;
    };
    const { key } = await copy([]);
    await a.refused(/Wait until your payout program has seen it/);
    await copy([{ id: `re_${a.name}`, amountMinor: 5, state: "done", key }]);
    await a.retry();
  },
  "movement-refused": async (a) => {
    await a.order("payment", { paid: "unpaid" });
    const field = await a.refused(/Leave out "(\w+)"/, {
      paidElsewhere: true,
      ...(a.route.endsWith("exchange") && a.returned(4)),
    });
    await a.retry({ [field]: undefined });
  },
  "payment-not-applicable on movements|settle|resume": async (a) => {
    const bought = a.parameter;
    await sellInstead(a);
    await a.readPurchase();
    await a.refused(/Check the order's number/);
    a.parameter = bought;
    await a.readPurchase();
    await a.retry();
  },
  "purchase-changed": unblocked(
    (a) => a.order("cancel"),
    /Read it again/,
    (a) => a.readPurchase(),
  ),
  "payment-not-applicable": corrected(
    () => ({ reference: undefined }),
    /Send the payment's id as "(\w+)"/,
    (a, field) => ({ [field]: a.name }),
  ),
  "order-erased": async (a) => {
    await a.ok("POST /customers/forget", { customer: a.name, force: true });
    const isMovement = a.route.endsWith("movements");
    await a.refused(/as received by bank/, isMovement ? { method: "provider", reference: a.name } : {});
    await a.retry(
      isMovement
        ? { method: "bank" }
        : { paid: "elsewhere", reference: undefined, movement: { method: "bank" } },
    );
  },
  "too-many-changes on copy": "It takes 1,000 different copies.",
  "too-many-changes": {
    isLong: true,
    async steps(a) {
      await repeat(100, (i) => changeOnce(a, i));
      await a.refused(/still ship, refund or return everything that remains at once/);
      if (!a.route.endsWith("cancel")) await a.order("fulfillments");
      if (a.route.endsWith("refunds")) await a.retry({ refundMinor: 300 });
      await a.order("return", a.returned(4));
    },
  },

  "return-ambiguous": after(
    shipOne,
    corrected(
      () => ({}),
      /Set its "(\w+)" to true/,
      (a, field) => a.returned(1, { [field]: true }),
    ),
  ),
  "return-too-large": corrected(
    (a) => a.returned(5),
    /has (\d+) units/,
    (a, left) => a.returned(left),
  ),
  "write-off-too-large": async (a) => {
    const shown = await a.ok(
      await a.refused(/location that (GET \S+) shows/, { restock: false, missingAt: "north" }),
    );
    await a.retry({ missingAt: shown.parts[0].location });
  },
  "difference-changed": corrected(
    () => ({ differenceMinor: 1 }),
    /is (\d+),.*Send that amount/,
    (_, amount) => ({ differenceMinor: Number(amount) }),
  ),

  "field-required on refunds": corrected(
    () => ({ reference: "ticket-78" }),
    /Send "paidElsewhere": false/,
    () => ({ paidElsewhere: false }),
  ),
  "field-required on exchange": async (a) => {
    const { body } = a;
    for (const adjustment of [
      { kind: "tax", amountMinor: 19 },
      { kind: "discount", amountMinor: -1 },
    ]) {
      const order = { name: a.bought, quantity: 1, adjustments: [adjustment] };
      [a.parameter, a.body] = [(await a.ok("POST /orders", order)).number, body];
      a.key += "-next";
      await a.refused(/as "adjustments", or \[\]/);
      await a.retry({ adjustments: [] });
    }
  },
  "field-required on return": async (a) => {
    await a.ok(`PATCH /stocks/${a.bought}`, { location: "north", delta: 1 });
    await a.order("fulfillments", { lines: firstLine(1), location: "north" });
    await a.order("fulfillments");
    await a.retry({ [await a.refused(/Send that as "(\w+)"/, a.returned(1))]: "north" });
  },
  "refund-too-large": corrected(
    () => ({ refundMinor: 999 }),
    /at most (\d+)/,
    (_, amount) => ({ refundMinor: Number(amount) }),
  ),
  "line-not-found": corrected(
    () => ({ line: 1 }),
    /Lines count from 0/,
    () => ({ line: 0 }),
  ),
  "refund-not-found": async (a) => {
    await a.refused(/Read the order to find the refundId/, { refundId: 9 });
    await a.retry({ refundId: (await a.ok("GET /orders/:number")).refunds[0].refundId });
  },
  "already-reversed": async (a) => {
    await reverseRefund(a.world, Number(a.parameter), 1);
    await a.refused(/record a new refund/);
    await a.order("refunds", { refundMinor: 5, paidElsewhere: false });
  },
  "order-changed": async (a) => {
    await a.ok("PATCH /orders/:number", { metadata: { address: "2 New Street" } });
    await a.refused(/Read the order again, and send its `revision`/, { ifRevision: 0 });
    await a.retry({ ifRevision: (await a.ok("GET /orders/:number")).revision });
  },
  "already-corrected": after(
    (a) => a.ok(a.route, a.body),
    corrected(
      () => ({ refundMinor: 7 }),
      /correct refund (\d+)/,
      (_, id) => ({ refundId: Number(id) }),
    ),
  ),
  "refund-has-no-part": after(
    (a) => a.order("return", a.returned(1)),
    corrected(
      () => ({ refundId: 2, of: "goods" }),
      /Leave out "of"/,
      () => ({ of: undefined }),
    ),
  ),
  "refund-exchanged": async (a) => {
    await a.order("exchange", { ...a.units(1), return: firstLine(1) });
    a.parameter = await a.refused(/credited to order (\d+).*Refund or cancel that order/, { refundId: 2 });
    await a.order("refunds", { refundMinor: 5 });
    await a.order("cancel");
  },

  "not-at-location": corrected(
    () => ({ location: "north" }),
    /Leave out "location"/,
    () => ({ location: undefined }),
  ),
  "parts-mismatch": async (a) => {
    const [part] = (await a.ok("GET /to-ship/:number")).parts;
    const request = await a.refused(/as (GET \S+) does/, {
      lines: undefined,
      parts: [{ ...part, quantity: 1 }],
    });
    await a.retry({ parts: (await a.ok(request)).parts });
  },
  "already-fulfilled on fulfillments$": "Only the rows of a table of parcels ask for this check.",
  "tracking-erased on fulfillments$": "Only the rows of a table of parcels ask for this check.",
  "nothing-to-fulfill": async (a) => {
    await a.order("fulfillments");
    await a.refused(/its units were shipped/, { lines: undefined });
    assert.equal((await a.ok("GET /orders/:number")).fulfillment, "fulfilled");
  },
  "fulfillment-too-large": corrected(
    () => ({ lines: firstLine(5) }),
    /has (\d+) units left/,
    (_, left) => ({ lines: firstLine(Number(left)) }),
  ),
  "fulfillment-not-found": async (a) => {
    await a.refused(/Look at the order's fulfillments/, { id: 9 });
    await a.retry({ id: (await a.ok("GET /orders/:number")).fulfillments[0].id });
  },
  "fulfillment-returned": unblocked(
    (a) => a.order("return", a.returned(1, { fulfilled: true })),
    /record that one first, and try again/,
    shipOne,
  ),
};
