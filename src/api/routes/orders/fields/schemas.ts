/** The schemas of orders in URL paths and replies. */

import { type OrderNumber, orderNumber } from "../../../../lib/units.ts";
import { fulfillmentStates } from "../../../../market/changes/order-units.ts";
import { debtors } from "../../../../market/money/book/balance.ts";
import { stops } from "../../../../market/tables/book-change.ts";
import { adjustmentKinds, adjustmentTargets } from "../../../../market/tables/order-details.ts";
import { paymentWays, refundableParts } from "../../../../market/tables/order-events.ts";
import { describeValue, malformed, problem } from "../../../http/request/problem.ts";
import { anyText } from "../../../http/schemas/fields.ts";
import { annotate, describe, type Entries } from "../../../http/schemas/reader.ts";
import {
  array,
  boolean,
  decimal,
  integer,
  namedSchema,
  rawJsonSchema,
  reply,
  string,
  stringEnum,
  timestamp,
} from "../../../http/schemas/replies.ts";
import { allDigits, type PathParameter, parseDigits } from "../../../http/schemas/url.ts";

export const orderPathParameter: PathParameter<OrderNumber> = {
  schema: string,
  read(given) {
    if (!allDigits.test(given))
      return malformed(`an order's number must be an integer; got ${describeValue(given)}`);
    const number = parseDigits(given);
    return number === undefined
      ? problem("order-not-found", `There is no order ${describeValue(given)}.`)
      : { value: orderNumber(number) };
  },
};

/** The schema of a secret, such as a hold's id or an order's secret: 128 bits as hexadecimal digits. */
export const secret = annotate(anyText, { pattern: "^[0-9a-f]{32}$" });

const sourceLocations = describe(
  "The locations that supply the line's units. If the field is absent, all units come from the location `default`. The list is empty for a bundle without a stock of its own.",
  array(namedSchema("LineSource", reply({ location: string, quantity: integer }))),
);

export const soldSkuField = {
  sku: describe(
    "The sku that the item had when it was sold, if any. It is absent in orders placed before rules version 13.",
    string,
  ),
};

/** The schema of a line. The line and its components have `itemFields`, and only the line has `lineFields`. */
export const lineSchema = <Item extends Entries, Line extends Entries>(
  title: string,
  itemFields: Item,
  lineFields: Line,
) =>
  namedSchema(
    title,
    reply(
      { id: integer, name: string, quantity: integer, price: decimal, priceMinor: integer },
      {
        ...itemFields,
        from: sourceLocations,
        uses: describe(
          "If the line's item is a bundle, this field lists the components that the buyer gets.",
          array(
            reply({ id: integer, name: string, units: integer }, { ...itemFields, from: sourceLocations }),
          ),
        ),
        ...lineFields,
      },
    ),
  );

const orderLineSchema = lineSchema("OrderLine", soldSkuField, {
  unfulfilled: describe("For a line that requires shipping: the units still to ship.", integer),
  fulfilled: describe(
    "For a line that requires shipping: the units that were shipped and not returned.",
    integer,
  ),
});

/**
 * The schemas of the fields that orders and holds have in common (see `basketForApi`): first the required fields,
 * then the optional ones.
 */
export const basketRequiredFields = {
  total: describe("The goods' total in the currency's main unit, such as euros.", decimal),
  totalMinor: describe("The goods' total in the currency's smallest unit, such as cents.", integer),
  currency: string,
  at: timestamp,
};
export const basketOptionalFields = {
  name: describe(
    "The item's name. `name`, `quantity` and `price` are absent if there are several lines. They can also be absent if you sent a single item in `lines`, so read the reply's `lines` instead.",
    string,
  ),
  quantity: integer,
  price: decimal,
  reference: string,
  customer: string,
};

/** The fields that every order has in a reply. The order number appears twice, as `number` and `order_number`. */
const orderRequiredFields = {
  number: integer,
  order_number: describe("The same as `number`.", integer),
  type: stringEnum("buy", "sell"),
  status: stringEnum("filled", "cancelled"),
  lines: array(orderLineSchema),
  ...basketRequiredFields,
};

const lineUnits = { line: describe("The line's index in the order, from 0.", integer), quantity: integer };

const returnedUnitsFields = {
  lines: array(
    reply(lineUnits, { fulfilled: describe("Present if the returned units had been shipped.", boolean) }),
  ),
  restocked: describe("Whether the units returned to the stock. Otherwise they were written off.", boolean),
};

const returnDestinationFields = {
  location: describe(
    "The location to which the units were returned. For units that were written off as missing, this is the location that the request named in `missingAt`. Absent if the request named no location.",
    string,
  ),
  refundMinor: describe(
    "What the return refunds. In the change feed, returns from before Bazaar 0.4 lack this field. Each of those refunded the price of its units.",
    integer,
  ),
  exchangedFor: describe(
    "If the return was part of an exchange: the number of the new order, towards which the refund was credited. Do not pay such a refund out to the buyer.",
    integer,
  ),
};

const refundBreakdownSchema = describe(
  "This object divides a refund into its parts. They add up to the refund's `refundMinor`, if you leave out the taxes that are marked `included`.",
  namedSchema(
    "RefundBreakdown",
    reply({
      goodsMinor: integer,
      discountMinor: describe("The refund's share of the discounts, which is negative or 0.", integer),
      shippingMinor: integer,
      feeMinor: integer,
      taxes: array(reply({ included: boolean, amountMinor: integer }, { label: string })),
    }),
  ),
);

const refundCommonFields = {
  refundId: describe(
    "The refund's id within its order. Returns, refunds and the cancellation are numbered together, from 1.",
    integer,
  ),
  breakdown: refundBreakdownSchema,
  reversedAt: describe("When this refund was reversed or corrected.", timestamp),
  owedMinor: describe(
    "What the shop owes the buyer because this refund was reversed. Suppose that Ada returns a mug, and you reverse her refund of 12.50. She then has neither the mug nor the money, so you owe her 12.50.",
    integer,
  ),
  correctedBy: describe("If this refund was corrected: the id of the refund that replaced it.", integer),
  paidElsewhere: describe("True if this refund was paid without the payment provider.", boolean),
};

const refundInFeedFields = {
  refundId: describe(
    "The refund's id, which you send to correct it. For a refund from before Bazaar 0.7, the change lacks the id, so read it from the order.",
    integer,
  ),
};
const paidElsewhereMinor = describe(
  "The refund's amount, if it was paid outside the payment provider. `refundMinor` is then 0, so that your programs do not count this money as the provider's.",
  integer,
);

export const returnInFeed = reply(
  { number: integer, ...returnedUnitsFields },
  { ...returnDestinationFields, ...refundInFeedFields, paidElsewhereMinor },
);

const refundOptionalFields = {
  reference: describe(
    "Your own label for the refund. It reads `(erased)` once the order's customer has been erased.",
    string,
  ),
  of: stringEnum(...refundableParts),
  line: integer,
  corrects: describe("The `refundId` of the refund that this one replaces.", integer),
  freedBy: describe(
    "Present if Bazaar added this refund when you corrected an earlier one. The value is the correction's `refundId`. Suppose that you refund 5.00 of a mug's price of 12.50. The buyer later returns the mug, and gets the other 7.50. If you then correct the 5.00 to 1.00, the buyer is 4.00 short, so Bazaar adds a refund of 4.00.",
    integer,
  ),
};

const orderReturnSchema = namedSchema(
  "OrderReturn",
  reply(
    { at: timestamp, ...returnedUnitsFields },
    {
      ...returnDestinationFields,
      ...refundCommonFields,
      overpaidMinor: describe(
        "How much of the returned units' price was refunded twice. If you refund 2.50 for a scratched mug, and its return later refunds the full 12.50, this is 250 (cents). If the field is absent, its value is 0.",
        integer,
      ),
    },
  ),
);

export const metadataReply = rawJsonSchema({ type: "object", additionalProperties: string });

export const pickedParts = describe(
  "The locations from which the parcel's units were taken. The field is absent if all units came from one location, or if each came from the location where the order had reserved it.",
  array(
    namedSchema("PickedPart", reply({ line: integer, id: integer, quantity: integer, location: string })),
  ),
);

export const fulfillmentFields = { id: integer, lines: array(reply(lineUnits)) };
const parcelFields = { location: string, parts: pickedParts, tracking: string };

export const balanceReply = namedSchema(
  "Balance",
  reply(
    { owedBy: describe("Who owes money for the purchase.", stringEnum(...debtors)) },
    {
      amountMinor: describe("What the buyer or the shop owes. It is positive.", integer),
      stop: describe(
        "Why a person must look before more money leaves (docs/build/payouts.md#stops).",
        stringEnum(...stops),
      ),
      unverified: describe("True if the stop puts the sum itself in doubt.", boolean),
      byHandMinor: describe("What staff may pay in cash or by bank now.", integer),
      byProviderMinor: describe("What the payment provider can refund of the shop's debt.", integer),
      pendingMinor: describe("The refunds that are under way at the provider. They count as paid.", integer),
    },
  ),
);

export const orderOptionalFields = {
  adjustments: array(
    namedSchema(
      "Adjustment",
      reply(
        { kind: stringEnum(...adjustmentKinds), amountMinor: integer },
        {
          label: string,
          line: integer,
          included: boolean,
          of: stringEnum(...adjustmentTargets),
          taxableMinor: integer,
        },
      ),
    ),
  ),
  spreadsIncludedTax: describe(
    "True if an included tax without `line` and `of` is in every price that has no tax of its own, unless its amounts show otherwise. In orders of release 1.0 and earlier, it is in the goods only.",
    boolean,
  ),
  grandTotalMinor: describe(
    "What the buyer was charged for the goods and the adjustments together. If the field is absent, the charge equals `totalMinor`.",
    integer,
  ),
  refundMinor: describe(
    "The amount that the order's cancellation refunds. The change feed shows 0 here if that refund was paid outside the payment provider, so that your programs do not pay it again.",
    integer,
  ),
  refundId: describe("The id of the refund that Bazaar recorded when the order was cancelled.", integer),
  refundBreakdown: refundBreakdownSchema,
  refundReversedAt: describe(
    "The time at which the refund for cancelling this order was reversed or corrected.",
    timestamp,
  ),
  refundOwedMinor: describe(
    "If you cancel an order and then reverse its refund, the buyer has neither the goods nor the money. This field is the amount that you owe them.",
    integer,
  ),
  refundCorrectedBy: describe(
    "If you cancelled the order and then corrected its refund, this is the id of the new refund.",
    integer,
  ),
  refundPaidElsewhere: describe(
    "True if the refund for cancelling this order was paid outside the payment provider.",
    boolean,
  ),
  paidElsewhereMinor: describe(
    "The part of `refundedMinor` that was paid outside the payment provider. If the field is absent, its value is 0.",
    integer,
  ),
  refundedMinor: describe(
    "The total refunded for the order through returns, refunds and its cancellation, less the refunds that were reversed. If the field is absent, its value is 0.",
    integer,
  ),
  returnableMinor: describe(
    "For each line, the refund that the buyer would get for returning all its remaining units. Normally that is what they paid for the units, and the field is absent. It appears once an earlier refund affects these amounts. An amount can include money that you still owe the buyer after reversing a refund (docs/build/returns.md#a-reversed-refund-that-had-lowered-a-return). A cancelled order never has this field.",
    array(integer),
  ),
  owedMinor: describe(
    "What the shop owes the buyer after reversing refunds. For example, if you reverse the refund for a returned mug, Bazaar treats that refund as never paid, so you owe the buyer the mug's price.",
    integer,
  ),
  olderRefundSteps: describe(
    "How many of the order's refunds and reversals were recorded before the market adopted version 11 of the rules. The older rules computed refunds differently: a return refunded its units' full price, even after a partial refund (docs/operate/upgrade.md#find-overpaid-orders).",
    integer,
  ),
  refunds: describe(
    "The order's refunds for which no goods came back.",
    array(
      namedSchema(
        "OrderRefund",
        reply({ at: timestamp, refundMinor: integer }, { ...refundOptionalFields, ...refundCommonFields }),
      ),
    ),
  ),
  revision: describe(
    "How often the order has changed. Send it as `ifRevision` to have a request refused if the order changes again first. If the field is absent, its value is 0.",
    integer,
  ),
  metadata: metadataReply,
  holdReference: describe(
    "The reference of the hold that became this order, if it differs from the order's `reference`.",
    string,
  ),
  paid: describe(
    "How the order was paid, if you have recorded that explicitly, for example with `POST /orders/{number}/payment`.",
    stringEnum(...paymentWays),
  ),
  paidMinor: describe(
    "The total that was paid for the order, if you have stated it in the field `amountMinor` of `POST /orders/{number}/payment`. It includes further payments at the provider, and with `paid: elsewhere` all movements.",
    integer,
  ),
  originalReference: describe(
    "The reference with which the order was placed, if `reference` was corrected later.",
    string,
  ),
  exchange: reply(
    {
      of: describe("The order whose units were returned for this one.", integer),
      creditMinor: integer,
      differenceMinor: describe(
        "What the buyer has to pay for the exchange: the new order's total, less the credit for the returned units. A negative amount is to be refunded to the buyer.",
        integer,
      ),
    },
    {
      paidElsewhereMinor: describe(
        "The exchange's price difference, if it was paid outside the payment provider. Only the change feed's `order-placed` has this field. The feed then shows 0 in `exchange.differenceMinor`, so that your programs do not pay the difference again.",
        integer,
      ),
    },
  ),
  fulfillment: describe(
    "How much of the order has been shipped. Absent if nothing requires shipping, or if the order is cancelled.",
    stringEnum(...fulfillmentStates),
  ),
  fulfillments: array(
    namedSchema(
      "Fulfillment",
      reply({ at: timestamp, ...fulfillmentFields }, { ...parcelFields, cancelledAt: timestamp }),
    ),
  ),
};

/** The schemas of an order's later events (shipments, refunds, changed metadata) in the change feed. */
export const orderEventSchemas = {
  "order-fulfilled": { fulfillment: reply({ number: integer, ...fulfillmentFields }, parcelFields) },
  "fulfillment-cancelled": { fulfillment: reply({ number: integer, id: integer }) },
  "order-refunded": {
    refund: reply(
      { number: integer, refundMinor: integer },
      {
        ...refundOptionalFields,
        ...refundInFeedFields,
        paidElsewhere: refundCommonFields.paidElsewhere,
        reference: describe(
          "Your label for a refund that was paid outside the payment provider. All such refunds have this field, and no others do. It reads `(paid elsewhere)` if you gave no label, and `(erased)` if the customer was erased.",
          string,
        ),
        providerReference: describe(
          "The `reference` that you sent with the refund, if the refund goes through the payment provider.",
          string,
        ),
      },
    ),
  },
  "refund-reversed": {
    reversal: reply(
      { number: integer, refundId: integer, refundMinor: integer },
      { paidElsewhereMinor, correctedBy: refundCommonFields.correctedBy },
    ),
  },
  "tracking-changed": { fulfillment: reply({ number: integer, id: integer }, { tracking: string }) },
  "order-changed": { changed: reply({ number: integer, metadata: metadataReply }) },
};

export const placedOrderReply = namedSchema(
  "PlacedOrder",
  reply(
    { ...orderRequiredFields, transaction_number: describe("The same as `number`.", integer) },
    {
      ...basketOptionalFields,
      ...orderOptionalFields,
      cancelledAt: describe(
        "When the order was cancelled. If you confirm a hold a second time with `ifExpired`, you get its existing order, which may have been cancelled by then.",
        timestamp,
      ),
      returns: array(orderReturnSchema),
      balance: balanceReply,
      warnings: describe(
        "What the request has left out, and what to send next time: the part of the order that an included tax was charged on, or the payment's id for a buyer's hold. Each front-end also logs each warning once.",
        array(string),
      ),
      secret: describe(
        "A secret for reading this order with `GET /orders/{number}`. In a market with `open` access, callers without a key can read an order, but need its secret to see its `customer` and `reference`. The field is present if the market's token is set, in the variable `BAZAAR_TOKEN` or the file `data/token`, or if the request came through a proxy without a key.",
        secret,
      ),
    },
  ),
);

export const orderReply = namedSchema(
  "Order",
  reply(orderRequiredFields, {
    ...basketOptionalFields,
    ...orderOptionalFields,
    cancelledAt: timestamp,
    returns: describe(
      "The order's returns. A return does not change the order's `status`. A later cancellation takes back only the remaining units.",
      array(orderReturnSchema),
    ),
    warnings: describe(
      "Warnings about refunds, to show to staff. Suppose that you owe Ada 12.50, because you reversed the refund for her returned mug. If you now refund 10.00, Bazaar may assume that the 12.50 were a mistake. It then warns that the other 2.50 no longer count as owed (docs/build/returns.md#reversals). Recording a return can cause the same warning. Bazaar also warns of refunds that are recorded against the wrong part of the order (see `misallocated`). The reply to a new order warns instead of facts that its request left out.",
      array(string),
    ),
    misallocated: describe(
      "When you correct a refund, the reply lists here any other refunds that are recorded against the wrong part of the order. Suppose that you refund a mug's whole price by mistake, and then another 2.50 for the mug. The mug is already fully refunded, so Bazaar records the 2.50 as a refund of the shipping charge. When you correct the first refund, the second is listed here (docs/build/returns.md#when-more-has-happened-since-the-mistake).",
      array(
        reply(
          {
            refundId: describe(
              "The id of a refund that is recorded against the wrong part of the order, such as the shipping instead of a mug. To move it to the right part, correct it with `reallocate: true`.",
              integer,
            ),
            amountMinor: describe(
              "How much of the refund is recorded against the wrong part of the order, such as the shipping instead of a mug.",
              integer,
            ),
          },
          {
            exchangedFor: describe(
              "If this refund was credited towards an exchange: the number of the new order. Such a refund cannot be corrected.",
              integer,
            ),
          },
        ),
      ),
    ),
    balance: balanceReply,
    hold: describe(
      "The id of the hold that became this order. The change feed shows this field in changes of the kind `order-placed`.",
      secret,
    ),
  }),
);
