/**
 * Deliberate bugs in the handling of stock, payments, parcels and customers. The simulator must detect each of them, by
 * comparing the market with its model of a mail-order shop.
 */
import { type MutantTable, requiring } from "../../sim/mutant.ts";

const stockMutants: MutantTable = {
  "count-frees-sold-units": {
    rule: "a count of the shelf includes the committed units",
    file: "features/items/feature.ts",
    from: "count.onHand - onHand",
    to: "count.onHand - quantity - held",
  },
  "shipped-units-stay-on-hand": {
    rule: "shipped units leave the shelf",
    file: "features/orders/fulfillments.ts",
    from: "changeCommittedUnits(transaction, parcel.moved, -1);",
    to: "",
  },
  "parcel-leaves-booked-shelf": {
    rule: "a parcel's units leave the shelf of its location",
    file: "features/orders/fulfillments.ts",
    from: "recordParcelAtOtherLocation(transaction, parcel, -1);",
    to: "",
  },
  "parcel-picked-from-empty-shelf": {
    rule: "a unit is picked where it lies",
    file: "market/stock/shelf-picker.ts",
    from: "missing === 0 ? found : [part]",
    to: "[part]",
  },
  "sold-from-empty-shelf": {
    rule: "free units are for sale where they lie",
    file: "market/stock/rebooking.ts",
    from: "Math.min(difference - gone, stock.quantity)",
    to: "0",
  },
  "undone-parcel-not-on-hand": {
    rule: "the units of an undone fulfillment are on the shelf again",
    file: "features/orders/fulfillments.ts",
    from: "changeCommittedUnits(transaction, parcel.moved, 1);",
    to: "",
  },
  "returned-parcel-undone": {
    rule: "shipped units come back once",
    file: "features/orders/parcels.ts",
    from: "!isCovered",
    to: "false",
  },
  "shipped-order-cancelled": {
    rule: "a cancellation does not restock shipped units",
    file: "features/orders/cancel-order.ts",
    from: "shipped !== -1",
    to: "false",
  },
  "bundle-commits-nothing": {
    rule: "a bundle commits the used items that require shipping",
    file: "features/orders/shipping-lines.ts",
    from: "shipsWhole || requiresShipping(itemWithId(market, id))",
    to: "shipsWhole",
  },
  "cancelled-units-stay-committed": {
    rule: "a cancelled order commits no units",
    file: "features/orders/cancel-order.ts",
    from: "changeCommittedUnits(transaction, remainingCommittedParts(state), -1);",
    to: "",
  },
  "returned-units-stay-committed": {
    rule: "units that are returned before shipping are on hand once",
    file: "features/orders/returns.ts",
    from: "changeCommittedUnits(transaction, line.uncommitted ?? [], -1);",
    to: "",
  },
};

const paymentMutants: MutantTable = {
  "confirmation-drops-adjustments": {
    rule: "a hold's order records all that was paid",
    file: "features/holds/confirmation.ts",
    from: "reference,\n    adjustments,",
    to: "reference,",
  },
  "movement-beyond-the-debt": {
    rule: "no more money moves than is owed",
    file: "features/orders/money/record-movement.ts",
    from: "overpaid || amountMinor <= dueMinor",
    to: "true",
  },
  "refund-a-cent-too-large": {
    rule: "a refund without goods never exceeds the payment",
    file: "features/orders/amendments.ts",
    from: "refundMinor > available",
    to: "refundMinor > available + 1",
  },
  "exchange-credits-list-price": {
    rule: "an exchange credits what was paid",
    file: "features/orders/exchanges.ts",
    from: "of: request.order, creditMinor",
    to: "of: request.order, creditMinor: totalPriceOf(returned)",
  },
  "report-adds-discounts": {
    rule: "the report equals the cash balance",
    file: "market/revenue/cash-totals.ts",
    from: "addExact(to[name], amountMinor)",
    to: "addExact(to[name], Math.abs(amountMinor))",
  },
  "included-tax-charged": {
    rule: "a tax that is included in the price adds nothing",
    file: "market/money/allocation/line-shares.ts",
    from: "included ? 0 : amountMinor",
    to: "amountMinor",
  },
  "discount-refunded": {
    rule: "a return refunds what was paid after discounts",
    file: "market/money/allocation/line-shares.ts",
    from: "value - (discounts[i] ?? 0)",
    to: "value",
  },
  "cents-lost-in-spreading": {
    rule: "the lines' shares add up to the cent",
    file: "market/money/allocation/line-shares.ts",
    from: "each.share++",
    to: "each.share",
  },
  "refund-paid-again": {
    rule: "a refund without goods lowers what is left to refund",
    file: "market/money/order-amounts.ts",
    from: 'kind: "refund", refundId: ++lastId',
    to: 'kind: "refund", refundId: ++lastId, refundMinor: 0',
  },
  "refunded-tax-stays-in-report": {
    rule: "the report has each tax that the till has refunded",
    file: "market/revenue/revenue-sums.ts",
    from: "refundedMinor: tax.amountMinor",
    to: "refundedMinor: 0",
  },
  "return-refunds-other-tax": {
    rule: "a return refunds the taxes of its own lines",
    file: "market/money/allocation/order-balances.ts",
    from: "[values, debts, restOfPrices]",
    to: "[remainingAmountsByPart(this.parts)]",
  },
  "return-repeats-a-refund": {
    rule: "a return refunds only what is left of its units",
    file: "features/orders/returns.ts",
    from: "refundsFollowBalances ? leftMinor : paidMinor",
    to: "paidMinor",
  },
  "return-refunds-too-much": {
    rule: "refunds never exceed the payment",
    file: "features/orders/returns.ts",
    from: "refundMinor > available",
    to: "false",
  },
};

const correctionMutants: MutantTable = {
  "correction-keeps-freed-money": {
    rule: "a correction refunds what later returns would have had more",
    file: "market/money/allocation/kept-units.ts",
    from: "let due = returned;",
    to: "let due = 0;",
  },
  "reallocation-keeps-the-parts": {
    rule: "a refund that is allocated anew takes from its own part first",
    file: "market/money/allocation/order-balances.ts",
    from: " && !step.reallocate",
    to: "",
  },
  "correction-drops-the-mark": {
    rule: "what a correction leaves out stays as it was",
    file: "features/orders/corrections.ts",
    from: "paidElsewhere = wasPaidElsewhere",
    to: "paidElsewhere = false",
  },
  "correction-repeats-a-change-id": {
    rule: "each refund of a correction has its own id in the feed",
    file: "api/http/pages/render-change-page.ts",
    from: "part === 0",
    to: "true",
  },
  "cash-refund-paid-again": {
    rule: "older readers of the feed skip what was paid elsewhere",
    file: "market/changes/event-changes.ts",
    from: ' ?? "(paid elsewhere)"',
    to: "",
  },
};

const recordMutants: MutantTable = {
  "bundle-escapes-the-limit": {
    rule: "a limit that covers bundles counts every unit in them",
    file: "features/customers/limit-subjects.ts",
    from: "used += use.units",
    to: "used += 1",
  },
  "removed-tracking-shown": {
    rule: "a parcel has the tracking text of its last correction",
    file: "market/changes/shown-order.ts",
    from: "texts.delete(event.id);",
    to: "continue;",
  },
  "imported-parcel-ships-again": {
    rule: "a table of parcels can be imported again",
    file: "imports/plan/parcel-plan.ts",
    from: "once: true,",
    to: "",
  },
  "delivery-forgotten": {
    rule: "repeating a delivery's name adds nothing",
    file: "features/imports/rules.ts",
    from: "if (delivery !== undefined) recordDelivery(transaction, delivery);",
    to: "",
  },
  "concurrent-deliveries-both-added": {
    rule: "the market checks a delivery's name again when it accepts the import",
    file: "features/imports/rules.ts",
    from: "if (earlier !== undefined) return nameTakenBy(earlier);",
    to: "",
  },
  "exchange-takes-any-offer": {
    rule: "an exchange takes only its own customer's offer",
    file: "features/waiting-lists/exchange-offer.ts",
    from: "!isSameCustomer(offer.customer, customer)",
    to: "false",
  },
  "exchanged-offer-stays": {
    rule: "an exchange sells the units of its offer",
    file: "features/waiting-lists/exchange-offer.ts",
    from: "sellHeldUnits(transaction, paid, place)",
    to: "place()",
  },
};

export const mutants: MutantTable = requiring("needsShipping", {
  ...stockMutants,
  ...paymentMutants,
  ...correctionMutants,
  ...recordMutants,
});
