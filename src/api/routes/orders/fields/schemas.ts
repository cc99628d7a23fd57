/** The schemas of orders in URL paths and replies. */

import type { OrderNumber } from "../../../../lib/units.ts";
import { orderNumber } from "../../../../lib/units.ts";
import { fulfillmentStates } from "../../../../market/changes/order-units.ts";
import { debtors } from "../../../../market/money/balance.ts";
import { adjustmentKinds } from "../../../../market/tables/order-details.ts";
import { paymentWays, refundableParts } from "../../../../market/tables/order-events.ts";
import { describeValue, malformed, problem } from "../../../http/request/problem.ts";
import { anyText } from "../../../http/schemas/fields.ts";
import { annotate, describe } from "../../../http/schemas/reader.ts";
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
import type { PathParameter } from "../../../http/schemas/url.ts";
import { allDigits, parseDigits } from "../../../http/schemas/url.ts";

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
  "Where the units come from. Absent: from `default`. Empty: the item has no stock of its own.",
  array(namedSchema("LineSource", reply({ location: string, quantity: integer }))),
);

export const soldSkuField = {
  sku: describe(
    "The item's sku at the sale, if it had one. Absent in holds, and in orders from before rules 13.",
    string,
  ),
};

const usedItemsSchema = describe(
  "What each unit took of other items.",
  array(reply({ id: integer, name: string, units: integer }, { ...soldSkuField, from: sourceLocations })),
);

const orderLineSchema = namedSchema(
  "OrderLine",
  reply(
    { id: integer, name: string, quantity: integer, price: decimal, priceMinor: integer },
    {
      ...soldSkuField,
      from: sourceLocations,
      uses: usedItemsSchema,
      unfulfilled: describe("For a line that requires shipping: the units still to ship.", integer),
      fulfilled: describe(
        "For a line that requires shipping: the units that were shipped and not returned.",
        integer,
      ),
    },
  ),
);

/**
 * The schemas of the fields that orders and holds have in common (see `basketForApi`): first the required fields,
 * then the optional ones.
 */
export const purchaseRequiredFields = {
  lines: array(orderLineSchema),
  total: describe("In the currency's main unit.", decimal),
  totalMinor: describe("In the currency's smallest unit, such as cents.", integer),
  currency: string,
  at: timestamp,
};
export const purchaseOptionalFields = {
  name: describe("`name`, `quantity` and `price` are absent if there are several lines.", string),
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
  ...purchaseRequiredFields,
};

const lineUnits = { line: describe("The line's index in the order, from 0.", integer), quantity: integer };

const returnedUnitsFields = {
  lines: array(reply(lineUnits, { fulfilled: describe("Only if the units had been shipped.", boolean) })),
  restocked: describe("Whether the units returned to the stock. Otherwise they were written off.", boolean),
};

const returnDestinationFields = {
  location: describe(
    "Where the units went, or were missing. Absent if the request named no location.",
    string,
  ),
  refundMinor: describe(
    "What the return refunds. The feed lacks it for returns from before 0.4, which refunded the price of their units.",
    integer,
  ),
  exchangedFor: describe("The order towards which the refund was credited. Do not pay it out.", integer),
};

const refundBreakdownSchema = describe(
  "What the refund gives back. Without included taxes, the amounts add up to `refundMinor`.",
  namedSchema(
    "RefundBreakdown",
    reply({
      goodsMinor: integer,
      discountMinor: describe("Negative, or 0.", integer),
      shippingMinor: integer,
      feeMinor: integer,
      taxes: array(reply({ included: boolean, amountMinor: integer }, { label: string })),
    }),
  ),
);

const refundCommonFields = {
  refundId: describe("An order's returns, refunds and cancellation share one sequence, from 1.", integer),
  breakdown: refundBreakdownSchema,
  reversedAt: describe("When the refund was reversed or corrected.", timestamp),
  owedMinor: describe("What is still owed for this reversed refund.", integer),
  correctedBy: describe("The `refundId` of the refund that has replaced this one.", integer),
  paidElsewhere: describe("True if the buyer got the money without the payment provider.", boolean),
};

const refundInFeedFields = {
  refundId: describe(
    "The id that a correction or reversal names. Refunds from before 0.7 have it only in their order.",
    integer,
  ),
};
const paidElsewhereMinor = describe(
  "The amount, if it was paid elsewhere. `refundMinor` is then 0.",
  integer,
);

export const returnInFeed = reply(
  { number: integer, ...returnedUnitsFields },
  { ...returnDestinationFields, ...refundInFeedFields, paidElsewhereMinor },
);

const refundOptionalFields = {
  reference: describe("`(erased)` once the customer is erased.", string),
  of: stringEnum(...refundableParts),
  line: integer,
  corrects: describe("The `refundId` of the refund that this one replaces.", integer),
  freedBy: describe(
    "The `refundId` of the correction that freed this amount for units that had come back since.",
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
        "How much of the units' price this return refunded beyond what was left of it. Absent: 0.",
        integer,
      ),
    },
  ),
);

export const metadataReply = rawJsonSchema({ type: "object", additionalProperties: string });

export const pickedParts = describe(
  "The shelves that the parcel's units left, if these are several and not where the units were booked.",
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
      providerRefundsMinor: describe(
        "What the provider should have refunded in all, while no payout program has confirmed it. A debt beside it holds once the provider has refunded exactly this.",
        integer,
      ),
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
          of: stringEnum("shipping"),
          taxableMinor: integer,
        },
      ),
    ),
  ),
  grandTotalMinor: describe(
    "What was charged: the goods and the adjustments. Absent: `totalMinor`.",
    integer,
  ),
  refundMinor: describe("What the cancellation refunds. The feed shows 0 if it was paid elsewhere.", integer),
  refundId: describe("The id of the cancellation's refund.", integer),
  refundBreakdown: refundBreakdownSchema,
  refundReversedAt: refundCommonFields.reversedAt,
  refundOwedMinor: refundCommonFields.owedMinor,
  refundCorrectedBy: refundCommonFields.correctedBy,
  refundPaidElsewhere: refundCommonFields.paidElsewhere,
  paidElsewhereMinor: describe("The part of `refundedMinor` that was paid elsewhere. Absent: 0.", integer),
  refundedMinor: describe(
    "The sum over returns, refunds and the cancellation, less reversals. Absent: 0.",
    integer,
  ),
  returnableMinor: describe(
    "For each line, what is left to refund for its units that are not returned, with what reversed refunds withheld from its returns. Absent if no refund has changed it, or if the order is cancelled.",
    array(integer),
  ),
  owedMinor: describe("What reversed refunds have left unpaid of returns or the cancellation.", integer),
  olderRefundSteps: describe("How many of the first refunds and reversals follow rules before 11.", integer),
  refunds: describe(
    "Refunds without goods.",
    array(
      namedSchema(
        "OrderRefund",
        reply({ at: timestamp, refundMinor: integer }, { ...refundOptionalFields, ...refundCommonFields }),
      ),
    ),
  ),
  revision: describe("How often the order has changed, for `ifRevision`. Absent: 0.", integer),
  metadata: metadataReply,
  payoutNote: describe("`metadata.payout`, if it was set after the order was placed.", string),
  holdReference: describe("The reference of its hold, if the order has another.", string),
  paid: describe("How it was paid, if a request has said so explicitly.", stringEnum(...paymentWays)),
  paidMinor: describe("All that was paid for it, if a request has stated the amount.", integer),
  originalReference: describe("The reference with which it was placed, if that was corrected.", string),
  exchange: reply(
    {
      of: describe("The order whose units were returned for this one.", integer),
      creditMinor: integer,
      differenceMinor: describe(
        "What the buyer has to pay. If it is negative, it is to be refunded.",
        integer,
      ),
    },
    {
      paidElsewhereMinor: describe(
        "Only in `order-placed`: a difference that was paid elsewhere. `differenceMinor` is then 0.",
        integer,
      ),
    },
  ),
  fulfillment: describe(
    "Absent if nothing ships, or if the order is cancelled.",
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
          "Present exactly if the refund was paid elsewhere. It can be `(paid elsewhere)` or `(erased)`.",
          string,
        ),
        providerReference: describe("The reference of a refund that was not paid elsewhere.", string),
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
      ...purchaseOptionalFields,
      ...orderOptionalFields,
      cancelledAt: describe("This and `returns` appear only when a payment is settled again.", timestamp),
      returns: array(orderReturnSchema),
      secret: describe(
        "Lets its owner see the order's `customer` and `reference` without the token.",
        secret,
      ),
    },
  ),
);

export const orderReply = namedSchema(
  "Order",
  reply(orderRequiredFields, {
    ...purchaseOptionalFields,
    ...orderOptionalFields,
    cancelledAt: timestamp,
    returns: describe(
      "The order stays `filled`. Cancelling it later returns only the rest.",
      array(orderReturnSchema),
    ),
    warnings: describe(
      "Only in the reply to a refund or return that closed more debt than it paid, or to a correction that has `misallocated`.",
      array(string),
    ),
    misallocated: describe(
      "Only in the reply to a correction: refunds that have taken from other parts than they were for.",
      array(
        reply(
          {
            refundId: describe("The refund to correct with `reallocate`.", integer),
            amountMinor: describe("What its own parts could bear now.", integer),
          },
          {
            exchangedFor: describe("Set if it is an exchange's credit, which cannot be corrected.", integer),
          },
        ),
      ),
    ),
    balance: balanceReply,
    hold: describe("In the feed's `order-placed`: the hold that became this order.", secret),
  }),
);
