/** The HTTP errors for refused orders and cancellations. */

import type { termsRefusals } from "../../../features/orders/replies.ts";
import type { OneOf } from "../../../market/state/reply.ts";
import { formatMinorUnits } from "../../../market/values/money.ts";
import { commonErrorKinds, orderNotFound } from "../../http/request/problem.ts";
import { optional } from "../../http/schemas/reader.ts";
import { integer, string, timestamp } from "../../http/schemas/replies.ts";
import type { Views } from "../../http/writes/change-context.ts";
import {
  formatIsoTime,
  itemErrorFields,
  type itemRefusals,
  productErrorFields,
  quantityErrorFields,
  quote,
} from "../items/refusals.ts";

const adjustmentErrorMessages: Readonly<Record<string, string>> = {
  "unknown-line": "An adjustment names a line that the order does not have. Lines count from 0.",
  "negative-total": "The discounts exceed the goods and all other adjustments.",
  "exceeds-shipping": "The discounts of the shipping exceed the shipping charge.",
  "total-too-large": "With its adjustments, the order's total is too large to be stored.",
};

type TermsReason = Exclude<OneOf<typeof termsRefusals>["reason"], keyof typeof itemRefusals>;

export const orderRefusals: Views["refusals"] & Required<Pick<Views["refusals"], TermsReason>> = {
  "item-retired": {
    status: 409,
    meaning: "The item is no longer sold.",
    facts: itemErrorFields,
    message: ({ name }) => `${quote(name)} is no longer sold.`,
  },
  "not-on-sale": {
    status: 409,
    meaning: "The item cannot be bought at this time.",
    facts: { ...itemErrorFields, availableFrom: optional(timestamp), availableUntil: optional(timestamp) },
    values: ({ name, line, from, until }) => ({
      name,
      line,
      availableFrom: formatIsoTime(from),
      availableUntil: formatIsoTime(until),
    }),
    message({ name, from, until }) {
      const dates = Object.entries({ from, until }).filter(([, ms]) => ms !== undefined);
      return `${quote(name)} is not on sale now. Its sale is ${dates.map(([word, ms]) => `${word} ${formatIsoTime(ms)}`).join(" ")}.`;
    },
  },
  "customer-required": {
    status: 422,
    meaning: "The item has a purchase limit per customer, so the request must have the field `customer`.",
    facts: itemErrorFields,
    message: ({ name }) =>
      `${quote(name)} has a limit per customer. Add the customer field. An existing hold cannot get one, so make a new hold for this item.`,
  },
  "customer-limit": {
    status: 409,
    meaning: "The request would give the customer more units than `maxPerCustomer` allows.",
    facts: { ...itemErrorFields, ...quantityErrorFields, ...productErrorFields },
    message: ({ name, product = name, requested, available }) =>
      `The order exceeds the limit per customer: this customer can have ${available} more of ${quote(product)}, not ${requested}.`,
  },
  "price-changed": {
    status: 409,
    meaning: "The item's price is above the request's `maxPriceMinor`, or below its `minPriceMinor`.",
    facts: { ...itemErrorFields, priceMinor: integer, limitMinor: integer },
    message: ({ name, priceMinor, limitMinor }, { renderer: { digits, currency } }) =>
      `${quote(name)} costs ${formatMinorUnits(priceMinor, digits)} ${currency}, which is beyond the order's price limit of ${formatMinorUnits(limitMinor, digits)}.`,
  },
  "invalid-adjustments": {
    status: 422,
    meaning:
      "The `adjustments` (charges, taxes and discounts) do not fit the order. Nothing was ordered. If the buyer has already paid for a hold, this error is no reason to refund them. Correct the adjustments, and try again.",
    facts: { why: string, grandTotalMinor: optional(integer), expectedMinor: optional(integer) },
    message({ why, grandTotalMinor, expectedMinor }) {
      const problem =
        adjustmentErrorMessages[why] ??
        `The goods and adjustments add up to ${grandTotalMinor}, but the request's grandTotalMinor is ${expectedMinor}. A tax that the prices contain needs "included": true.`;
      return `${problem} Nothing was ordered: correct the adjustments, and send the request again.`;
    },
  },
  "field-required": {
    status: 422,
    meaning:
      "Without the field that `field` names, the request has two readings that move different money or goods. Nothing was recorded.",
    facts: { field: string },
    message: ({ field }) =>
      ({
        adjustments:
          'The old order has a tax, or the returned units had a discount, so say what applies to the new goods. Send their taxes and discounts as "adjustments", or [] if they have none.',
        paidElsewhere:
          'This refund has a reference, or might replace a reversed refund, so say who pays it. Send "paidElsewhere": false if the payment provider is to pay it, or true if the buyer gets the money in another way.',
        location:
          'These goods were shipped from several locations, so say where the returned units are now. Send that as "location".',
      })[field],
  },
  "side-not-allowed": {
    status: 422,
    meaning: "The market does not take orders of this `type` (`buy` or `sell`).",
    isFinal: true,
    facts: { type: string },
    values: ({ side }) => ({ type: side }),
    message: ({ side }) => `This market takes no orders of type ${side}.`,
  },
  "order-not-found": {
    ...commonErrorKinds["order-not-found"],
    facts: { order: optional(integer) },
    message: ({ order }) => orderNotFound(order).message,
  },
  "nothing-to-write-off": {
    status: 409,
    meaning:
      "The cancellation has `restock: false`, which would write off any units that come back. But in this order the customer sold units to the market (type `sell`), so none come back. Cancel it without `restock`.",
    message:
      "This order is of type sell, so cancelling it brings no units back, and restock does not apply. Leave out the field restock.",
  },
  "already-cancelled": {
    status: 409,
    meaning: "The order was cancelled before.",
    isFinal: true,
    facts: { order: integer },
    message: ({ order }) =>
      `Order ${order} was cancelled before, so nothing of it is to be shipped or returned. To change what it refunds, use \`refunds/correct\`.`,
  },
};
