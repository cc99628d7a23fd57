import assert from "node:assert/strict";
import { test } from "node:test";
import { itemId, orderNumber, position } from "../../lib/units.ts";
import type { OrderEvent } from "../tables/order-events.ts";
import type { OrderHistory, OrderRow, ReturnRow } from "../tables/rows.ts";
import { remainingLines } from "./order-changes.ts";
import { fulfillmentOf, remainingCommittedParts } from "./order-units.ts";

const id = itemId(1);
const from = ["A", "B"].map((location) => ({ location, quantity: 1 }));
const order: OrderRow = {
  number: orderNumber(0),
  position: position(3),
  at: 0,
  side: "buy",
  shape: "single",
  totalMinor: 2,
  lines: [{ id, name: "Lamp", quantity: 2, priceMinor: 1, from }],
  details: { shipping: [{ line: 0, items: [id] }] },
};
const unit = { line: 0, id, quantity: 1 };
const step = (at: number) => ({ order: order.number, position: position(at), at });
const ship = (at: number): OrderEvent => ({
  ...step(at),
  kind: "order-fulfilled",
  id: at,
  lines: [unit],
  moved: [],
});
const undo = (at: number, of: number): OrderEvent => ({
  ...step(at),
  kind: "fulfillment-cancelled",
  id: of,
  moved: [],
});
const giveBack = (at: number, fulfilled?: true): ReturnRow => ({
  ...step(at),
  restocked: true,
  lines: [{ ...unit, ...(fulfilled && { fulfilled }) }],
});

test("for a line taken from two locations, shipments, undone shipments and returns each affect the correct location's unit", () => {
  const cases: readonly [
    Omit<OrderHistory, "order">,
    state: string | undefined,
    committed: string,
    kept: string,
  ][] = [
    [{}, "unfulfilled", "AB", "AB"],
    [{ events: [ship(4)] }, "partial", "B", "AB"],
    [{ events: [ship(4), ship(5)] }, "fulfilled", "", "AB"],
    [{ events: [ship(4), undo(5, 4)] }, "unfulfilled", "AB", "AB"],
    [{ events: [ship(4), ship(5), undo(6, 4)] }, "partial", "A", "AB"],
    [{ events: [ship(4)], returns: [giveBack(5, true)] }, "partial", "B", "B"],
    [{ events: [ship(5)], returns: [giveBack(4)] }, "fulfilled", "", "A"],
    [{ returns: [giveBack(4), giveBack(5)] }, undefined, "", ""],
  ];
  const places = (parts: readonly { readonly location?: string }[] = []): string =>
    parts.map(({ location }) => location).join("");
  for (const [changes, ...expected] of cases) {
    const history = { order, ...changes };
    assert.deepEqual(
      [
        fulfillmentOf(history),
        places(remainingCommittedParts(history)),
        places(remainingLines(order, changes)[0]?.from),
      ],
      expected,
    );
  }
});
