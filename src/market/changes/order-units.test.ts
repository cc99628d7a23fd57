import assert from "node:assert/strict";
import { test } from "node:test";
import { itemId, orderNumber, position } from "../../lib/units.ts";
import type { OrderEvent } from "../tables/order-events.ts";
import type { OrderHistory, OrderRow, ReturnRow } from "../tables/rows.ts";
import { remainingLines } from "./order-changes.ts";
import { fulfillmentStateOf, remainingCommittedParts } from "./order-units.ts";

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
const eventFieldsAt = (at: number) => ({ order: order.number, position: position(at), at });
const shipmentAt = (at: number): OrderEvent => ({
  ...eventFieldsAt(at),
  kind: "order-fulfilled",
  id: at,
  lines: [unit],
  moved: [],
});
const undoShipmentAt = (at: number, of: number): OrderEvent => ({
  ...eventFieldsAt(at),
  kind: "fulfillment-cancelled",
  id: of,
  moved: [],
});
const returnAt = (at: number, fulfilled?: true): ReturnRow => ({
  ...eventFieldsAt(at),
  restocked: true,
  lines: [{ ...unit, ...(fulfilled && { fulfilled }) }],
});

test("if an order line has units from two locations, shipments and returns are attributed to the right location", () => {
  const cases: readonly [
    Omit<OrderHistory, "order">,
    state: string | undefined,
    committed: string,
    kept: string,
  ][] = [
    [{}, "unfulfilled", "AB", "AB"],
    [{ events: [shipmentAt(4)] }, "partial", "B", "AB"],
    [{ events: [shipmentAt(4), shipmentAt(5)] }, "fulfilled", "", "AB"],
    [{ events: [shipmentAt(4), undoShipmentAt(5, 4)] }, "unfulfilled", "AB", "AB"],
    [{ events: [shipmentAt(4), shipmentAt(5), undoShipmentAt(6, 4)] }, "partial", "A", "AB"],
    [{ events: [shipmentAt(4)], returns: [returnAt(5, true)] }, "partial", "B", "B"],
    [{ events: [shipmentAt(5)], returns: [returnAt(4)] }, "fulfilled", "", "A"],
    [{ returns: [returnAt(4), returnAt(5)] }, undefined, "", ""],
  ];
  const places = (parts: readonly { readonly location?: string }[] = []): string =>
    parts.map(({ location }) => location).join("");
  for (const [changes, ...expected] of cases) {
    const history = { order, ...changes };
    assert.deepEqual(
      [
        fulfillmentStateOf(history),
        places(remainingCommittedParts(history)),
        places(remainingLines(order, changes)[0]?.from),
      ],
      expected,
    );
  }
});
