/**
 * The customers feature. It counts how many units of limited items each customer has bought, and erases a customer's
 * personal data on request.
 */

import { constant, list, optional, record, type ValueOf, varint } from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { customerErased } from "../../market/changes/erased-rows.ts";
import { paymentErased } from "../../market/changes/event-changes.ts";
import { affectsNoItems, command } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { personalText } from "../../market/values/field-codecs.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { workPerTurn } from "../../market/values/work.ts";
import { balancesSince, connectorsSince, journalSince, safeDefaultsSince } from "../../market/versions.ts";
import { forgetCustomer } from "./forget-customer.ts";
import {
  customerRules,
  evictUnneededLimitCounts,
  itemLimitCountsTable,
  limitCountRows,
  mergeLimitCounts,
  productLimitCountsTable,
} from "./limit-counts.ts";
import { customerSubcommands } from "./subcommands.ts";
import { ordersUnfinished } from "./unfinished-orders.ts";

const forgetCustomerCommand = command({
  kind: "forget-customer",
  code: 19,
  since({ sharedNotes, ownerless, ifFinished }) {
    if (ifFinished) return safeDefaultsSince;
    return ownerless ? connectorsSince : sharedNotes ? balancesSince : journalSince;
  },
  later: {
    code: 142,
    body: {
      sharedNotes: optional(1, constant(true)),
      /** If present, `customer` is empty. The command erases the rows that were created at these positions, and name nobody. */
      ownerless: optional(2, list(varint<Position>())),
      /** Absent if the caller insists, and when a restore repeats the erasure. */
      ifFinished: optional(
        4,
        record("a condition", {
          /** The orders that belong to the purchases of `orders`, but are not among them. */
          linkedOrders: list(varint<OrderNumber>(), 0, requestLimits.erasedRows, "a number of orders"),
        }),
      ),
    },
  },
  from: "frontend",
  body: {
    customer: personalText("a customer"),
    orders: list(varint<OrderNumber>(), 0, requestLimits.erasedRows, "a number of orders"),
    /** The positions of the journal rows from which to erase the customer. */
    changes: list(varint<Position>(), 0, requestLimits.erasedRows, "a number of changes"),
  },
  loads: ({ orders, changes, ifFinished }) => ({
    orders: [...orders, ...(ifFinished?.linkedOrders ?? [])],
    journal: changes,
  }),
  affects(_, writeSet) {
    // Declare that any item may change. Erasing a customer releases their waiting-list offers, and commands that are
    // still pending may yet make such offers for any item.
    writeSet.all = true;
    // Their holds expire at once.
    writeSet.forecast.shortestTimer = 0;
  },
  work: workPerTurn,
  isLong: true,
  replies: [],
  refusals: [ordersUnfinished],
  changes: [customerErased, paymentErased],
  decide: forgetCustomer,
  describe: ({ orders }) => `erase a customer from ${orders.length} orders, and from all other rows`,
});

export const customers = {
  name: "customers",
  rules: customerRules,
  tables: [itemLimitCountsTable, productLimitCountsTable],
  commands: [forgetCustomerCommand],
  queries: [],
  subcommands: customerSubcommands,
  tick: { changes: [], affects: affectsNoItems, run: evictUnneededLimitCounts },
  adopted(transaction, rules) {
    const [before, now] = [customerRules.of({ rules }), customerRules.of(transaction.market)];
    if (now.comparesCustomerKeys && !before.comparesCustomerKeys) mergeLimitCounts(transaction);
  },
  rewind: {
    repeat(market, later, fork?) {
      const { nextOrder, position } = fork ?? market;
      if (later.kind !== forgetCustomerCommand.name) return undefined;
      const { kind, customer, orders, changes, sharedNotes, ownerless } = later as ValueOf<
        typeof forgetCustomerCommand
      >;
      const earlier = {
        orders: orders.filter((number) => number < nextOrder),
        changes: changes.filter((at) => at <= position),
        ...(ownerless && { ownerless: ownerless.filter((at) => at <= position) }),
      };
      return { kind, ...{ customer, ...earlier }, ...(sharedNotes && { sharedNotes }) };
    },
  },
  gauges: {
    bazaar_purchase_counts: {
      help: "To enforce maxPerCustomer, Bazaar keeps a count of the units that each customer has taken of each limited item or product. This metric is the number of those counts.",
      of: limitCountRows,
    },
  },
} as const satisfies Feature;
