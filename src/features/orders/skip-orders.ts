/** Skips the order numbers that a restore has dropped or may have lost, so that they are never given to other orders. */
import { varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { command, loadsNothing } from "../../market/core/command.ts";
import { newOrderNumber } from "../../market/state/order-numbers.ts";
import { putRow } from "../../market/state/transaction.ts";
import { skippedOrdersTable } from "../../market/tables/skipped-orders.ts";
import { singleItemWork } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";

export const skipOrders = command({
  kind: "skip-orders",
  code: 125,
  since: integritySince,
  from: "leader",
  /** The lowest number that a new order may get. */
  body: { next: varint<OrderNumber>() },
  loads: loadsNothing,
  affects({ next }, writeSet) {
    writeSet.forecast.orders += next;
  },
  work: singleItemWork,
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
