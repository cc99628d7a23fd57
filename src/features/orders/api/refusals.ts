/** What clients are told of the refusals of orders and cancellations. */

import { orderNotFound } from "../../../frontend/common/problem.ts";
import { optional } from "../../../frontend/schemas/reader.ts";
import { integer, string, timestamp } from "../../../frontend/schemas/replies.ts";
import type { Views } from "../../../frontend/writes/change-context.ts";
import { decimal } from "../../../market/money.ts";
import { ofItem, ofProduct, ofUnits, quote } from "../../items/api/refusals.ts";

const iso = (ms: number | undefined): string | undefined =>
  ms === undefined ? undefined : new Date(ms).toISOString();

export const orderRefusals: Views["refusals"] = {
  "item-retired": { status: 409, facts: ofItem, message: ({ name }) => `${quote(name)} is no longer sold.` },
  "not-on-sale": {
    status: 409,
    facts: { ...ofItem, availableFrom: optional(timestamp), availableUntil: optional(timestamp) },
    values: ({ name, line, from, until }) => ({
      name,
      line,
      availableFrom: iso(from),
      availableUntil: iso(until),
    }),
    message({ name, from, until }) {
      const dates = Object.entries({ from, until }).filter(([, ms]) => ms !== undefined);
      return `${quote(name)} is not on sale now. Its sale is ${dates.map(([word, ms]) => `${word} ${iso(ms)}`).join(" ")}.`;
    },
  },
  "customer-required": {
    status: 422,
    facts: ofItem,
    message: ({ name }) =>
      `${quote(name)} is limited for each customer. Say for whom the order is: add customer.`,
  },
  "customer-limit": {
    status: 409,
    facts: { ...ofItem, ...ofUnits, ...ofProduct },
    message: ({ name, product = name, requested, available }) =>
      `This customer can have ${available} more of ${quote(product)}, not ${requested}.`,
  },
  "price-changed": {
    status: 409,
    facts: { ...ofItem, priceMinor: integer, limitMinor: integer },
    message: ({ name, priceMinor, limitMinor }, { renderer: { digits, currency } }) =>
      `${quote(name)} costs ${decimal(priceMinor, digits)} ${currency}, beyond the limit of ${decimal(limitMinor, digits)}.`,
  },
  "side-not-allowed": {
    status: 422,
    isFinal: true,
    facts: { type: string },
    values: ({ side }) => ({ type: side }),
    message: ({ side }) => `This market takes no orders of type ${side}.`,
  },
  "order-not-found": {
    status: 404,
    facts: { order: optional(integer) },
    message: ({ order }) => orderNotFound(order).message,
  },
  "already-cancelled": {
    status: 409,
    isFinal: true,
    facts: { order: integer },
    message: ({ order }) => `Order ${order} was cancelled before. There is nothing left to do.`,
  },
};
