/** A restored market begins with this command, so that a dropped order's number never names another order. */
import { varint } from "../../base/codec.ts";
import type { OrderNumber } from "../../base/units.ts";
import { command, nothing } from "../../market/command.ts";
import { putRow } from "../../market/entry.ts";
import { newOrderNumber } from "../../market/order-numbers.ts";
import { skippedOrdersTable } from "../../market/skipped-orders.ts";
import { smallWork } from "../../market/work.ts";

export const skipOrders = command({
  kind: "skip-orders",
  code: 125,
  since: 9,
  from: "leader",
  /** The lowest number that a new order may get. */
  body: { next: varint<OrderNumber>() },
  loads: nothing,
  affects({ next }, writeSet) {
    writeSet.forecast.orders += next;
  },
  work: smallWork,
  replies: [],
  refusals: [],
  changes: [],
  decide(transaction, { next }) {
    const { market } = transaction;
    if (next > newOrderNumber(market))
      putRow(transaction, skippedOrdersTable, { first: market.nextOrder, next });
  },
  describe: ({ next }) => `continue with order ${next}`,
});
