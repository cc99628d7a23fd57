/** Parses the amounts, metadata, returns and fulfilments of orders, as parse.ts does other replies. */
import { type Fields, fields, flag, integer, listOf, optionalFields, text, textMap } from "./fields.ts";
import type { Adjustment, Fulfillment, OrderRefund } from "./order-types.ts";
import type { Order, OrderReturn } from "./types.ts";

const lineUnits = listOf((line) => ({
  line: integer(line, "line"),
  quantity: integer(line, "quantity"),
  ...optionalFields(line, { fulfilled: flag }),
}));

export function parseReturned(returned: Fields): Omit<OrderReturn, "at"> {
  return {
    lines: lineUnits(returned, "lines"),
    restocked: flag(returned, "restocked"),
    ...optionalFields(returned, { location: text, refundMinor: integer, exchangedFor: integer }),
  };
}

export function parseFulfillment(fulfillment: Fields): Omit<Fulfillment, "at"> {
  return {
    id: integer(fulfillment, "id"),
    lines: lineUnits(fulfillment, "lines"),
    ...optionalFields(fulfillment, { tracking: text, cancelledAt: text }),
  };
}

export function parseRefund(refund: Fields): Omit<OrderRefund, "at"> {
  return { refundMinor: integer(refund, "refundMinor"), ...optionalFields(refund, { reference: text }) };
}

const datedList = <T>(parse: (row: Fields) => T) => listOf((row) => ({ at: text(row, "at"), ...parse(row) }));

export const orderDetailFields = {
  hold: text,
  holdReference: text,
  metadata: textMap,
  adjustments: listOf((adjustment) => ({
    kind: text(adjustment, "kind") as Adjustment["kind"],
    amountMinor: integer(adjustment, "amountMinor"),
    ...optionalFields(adjustment, { label: text, line: integer, included: flag }),
  })),
  grandTotalMinor: integer,
  refundMinor: integer,
  refundedMinor: integer,
  returns: datedList(parseReturned),
  refunds: datedList(parseRefund),
  fulfillments: datedList(parseFulfillment),
  fulfillment: (order: Fields, name: string) => text(order, name) as NonNullable<Order["fulfillment"]>,
  exchange(order: Fields, name: string) {
    const exchange = fields(order[name], `"${name}"`);
    return {
      of: integer(exchange, "of"),
      creditMinor: integer(exchange, "creditMinor"),
      differenceMinor: integer(exchange, "differenceMinor"),
    };
  },
};
