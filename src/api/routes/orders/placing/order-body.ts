/** The bodies of `POST /orders` and `POST /orders/batch`. An order is either of one item, or has `lines`. */

import type { LineRequest, OrderRequest } from "../../../../features/orders/order-request.ts";
import { itemId } from "../../../../lib/units.ts";
import type { Side } from "../../../../market/definition/definition.ts";
import type { Mutable } from "../../../../market/tables/rows.ts";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import { type Problem, problem } from "../../../http/request/problem.ts";
import type { StaffEntries } from "../../../http/route.ts";
import { flag, oneOfWords, price, quantity, sku, text } from "../../../http/schemas/fields.ts";
import type { Entries, Reader, ValuesOf } from "../../../http/schemas/reader.ts";
import {
  convert,
  describe,
  Invalid,
  invalid,
  list,
  missingField,
  object,
  optional,
  optionalOrNull,
  publishAs,
  readValue,
} from "../../../http/schemas/reader.ts";
import { rawJsonSchema } from "../../../http/schemas/replies.ts";
import { admissionFields, type WithTicket } from "../../../services/waiting-room/ticket.ts";
import { itemIdentifierFields } from "../../items/link-fields.ts";
import { adjustmentsField, metadataField } from "../fields/detail-fields.ts";
import { contradictoryPaymentSchemas, paidAtOnceFields, readPaidAtOnce } from "../fields/movement-fields.ts";

const { linesPerOrder, ordersPerBatch, locationsMax } = requestLimits;

const priceLimitFieldNames = { buy: "maxPriceMinor", sell: "minPriceMinor" } as const;
const allPriceLimitFieldNames = Object.values(priceLimitFieldNames);

const itemFields = {
  name: optional(text),
  sku: optional(sku),
  quantity: optional(quantity),
  maxPriceMinor: optional(price),
  minPriceMinor: optional(price),
};
const lineFields = { ...itemFields, id: optional(itemIdentifierFields.id) };
const orderTextFields = {
  reference: optionalOrNull(describe("Your own label, by which orders can be listed.", text)),
  customer: optionalOrNull(
    describe(
      "Your id for the customer. Bazaar uses it to list their orders, to enforce purchase limits, and to erase their data (docs/build/api.md#customers).",
      text,
    ),
  ),
  metadata: optionalOrNull(metadataField),
};

export const purchaseFields = {
  ...admissionFields,
  from: optional(
    describe(
      "The locations that may supply the units. The first one with enough stock supplies everything. If none has enough, the units are taken from one after the other. Default: all selling locations.",
      list("locations", text, locationsMax),
    ),
  ),
  split: optional(describe("If false, all units must come from one location.", flag)),
};

export const lineList = list("lines", object("a line", lineFields), linesPerOrder);

export const orderFields = {
  ...itemFields,
  type: optional(oneOfWords("buy", "sell")),
  lines: optional(lineList),
  ...orderTextFields,
  ...purchaseFields,
};

export const amountFields = { adjustments: optionalOrNull(adjustmentsField) };

/** The fields that an order of type `sell` cannot have. The reader refuses them, and the schema of such an order lacks them. */
const buyOnlyFields = { ...purchaseFields, ...amountFields, ...paidAtOnceFields };
const buyOnlyNames = Object.keys(buyOnlyFields) as readonly (keyof typeof buyOnlyFields)[];

const newOrderFields = { ...orderFields, ...buyOnlyFields };

/** The fields that can name the item of a line, and of an order without lines. Exactly one of them must be given. */
const lineItemNames = ["name", "id", "sku"] as const satisfies readonly (keyof typeof lineFields)[];
const singleItemNames = ["name", "sku"] as const satisfies readonly (keyof typeof orderFields)[];

type LineBody = ValuesOf<typeof lineFields>;

/**
 * Validates one order line. `path` returns the prefix for error messages, such as `lines[2].`, or "" for a single-item
 * order.
 */
function readLine(line: LineBody, side: Side, path: () => string): LineRequest | Invalid {
  const { name, id, sku } = line;
  const item: LineRequest["item"] | undefined =
    sku !== undefined
      ? { kind: "sku", sku }
      : id !== undefined
        ? { kind: "id", id: itemId(id) }
        : name === undefined
          ? undefined
          : { kind: "name", name };
  if (item === undefined) return missingField("name", text);
  if (line.quantity === undefined) return missingField(`${path()}quantity`, quantity);
  const otherLimit = priceLimitFieldNames[side === "buy" ? "sell" : "buy"];
  if (line[otherLimit] !== undefined)
    return invalid(
      `${path()}${otherLimit} does not apply to orders of type "${side}"; use ${priceLimitFieldNames[side]}, or check the type`,
    );
  const limitMinor = line[priceLimitFieldNames[side]];
  return limitMinor === undefined
    ? { item, quantity: line.quantity }
    : { item, quantity: line.quantity, limitMinor };
}

function countGiven(line: LineBody, names: readonly (keyof LineBody)[]): number {
  return names.reduce((count, name) => count + Number(line[name] !== undefined), 0);
}

function readSingleItemLine(body: LineBody, side: Side): readonly LineRequest[] | Invalid {
  if (countGiven(body, singleItemNames) > 1)
    return invalid("an order can have either name or sku, not both; leave one of them out");
  const line = readLine(body, side, () => "");
  return line instanceof Invalid ? line : [line];
}

export function readLines(
  body: LineBody,
  lines: readonly LineBody[],
  side: Side,
): readonly LineRequest[] | Invalid {
  if ((body.name ?? body.sku ?? body.quantity) !== undefined)
    return invalid(
      'an order can have either "lines" or a single item with its quantity, not both; leave one of them out',
    );
  const limit = allPriceLimitFieldNames.find((name) => body[name] !== undefined);
  if (limit !== undefined)
    return invalid(`${limit} cannot be combined with lines; put it into the line that it is for`);
  const read: LineRequest[] = [];
  for (const [i, given] of lines.entries()) {
    const names = countGiven(given, lineItemNames);
    if (names !== 1)
      return invalid(
        `lines[${i}] must have one of name, id and sku; ${names === 0 ? "it has none" : "it has more than one"}`,
      );
    const line = readLine(given, side, () => `lines[${i}].`);
    if (line instanceof Invalid) return line;
    read.push(line);
  }
  return read;
}

/** Validates the combination of an order's fields. */
export function readOrder(body: ValuesOf<typeof newOrderFields>): WithTicket<OrderRequest> | Invalid {
  const side = body.type ?? "buy";
  const lines = body.lines === undefined ? readSingleItemLine(body, side) : readLines(body, body.lines, side);
  if (lines instanceof Invalid) return lines;
  const extra = side === "sell" && buyOnlyNames.find((name) => body[name] !== undefined);
  if (extra) return invalid(`"${extra}" does not apply to orders of type "sell"; leave it out`);
  // Optional fields are assigned to this object in place, because copying it would take longer than all the validation.
  const order: Mutable<WithTicket<OrderRequest>> = {
    side,
    shape: body.lines === undefined ? "single" : "lines",
    lines,
  };
  if (body.reference !== undefined) order.reference = body.reference;
  if (body.customer !== undefined) order.customer = body.customer;
  if (body.metadata !== undefined) order.metadata = body.metadata;
  if (body.adjustments?.length) order.adjustments = body.adjustments;
  if (body.ticket !== undefined) order.ticket = body.ticket;
  if (body.skipQueue) order.skipQueue = true;
  const { from, split } = body;
  if (from !== undefined || split === false)
    order.sourcing = { isWhole: split === false, ...(from && { from }) };
  return order;
}

function itemReferenceFields(side: Side, name: (typeof lineItemNames)[number]): Entries {
  const limit = describe(
    side === "buy"
      ? "The highest price per unit that the buyer accepts."
      : "In an order of type `sell`, in which the customer sells units to the market: the lowest price per unit that the customer accepts.",
    price,
  );
  return { [name]: itemIdentifierFields[name], quantity, [priceLimitFieldNames[side]]: optional(limit) };
}

/** Builds the JSON Schema, as published in OpenAPI, for the order lines that `readLines` accepts. */
export function linesSchema(side: Side): Reader {
  const line = rawJsonSchema({
    title: side === "buy" ? "LineToBuy" : "LineToSell",
    oneOf: lineItemNames.map((name) => object("a line", itemReferenceFields(side, name))),
  });
  return list("lines", line, linesPerOrder);
}

/**
 * Builds one schema for each valid form of a buy or sell order: by name, by sku, or with lines. Each also has the
 * `more` fields.
 */
export function orderSchemas(side: Side, more: Entries = {}): readonly Reader[] {
  const selling =
    "Whether the customer buys, which is the default, or sells. An order of type `sell` adds units to the stock. The market's setting `sides` must allow that type (docs/build/market-files.md).";
  const ofSide =
    side === "buy"
      ? { type: optional(oneOfWords(side)), ...purchaseFields }
      : { type: describe(selling, oneOfWords(side)) };
  const common = { ...ofSide, ...orderTextFields, ...more };
  const forms = [
    ...singleItemNames.map((name) => itemReferenceFields(side, name)),
    {
      lines: describe(
        "The items of an order with several lines. Each line has its own quantity, and may have its own price limit.",
        linesSchema(side),
      ),
    },
  ];
  return forms.map((form) => object("an order", { ...form, ...common }));
}

export type NewOrder = WithTicket<OrderRequest> &
  StaffEntries & { readonly paidElsewhere?: true; readonly unpaid?: true };

function readNewOrder(body: ValuesOf<typeof newOrderFields>): NewOrder | Invalid {
  const order = readOrder(body);
  if (order instanceof Invalid || (body.paid ?? body.movement) === undefined) return order;
  const payment = readPaidAtOnce(body);
  return payment instanceof Invalid ? payment : { ...order, ...payment, movement: body.movement };
}

export const orderBody = publishAs(convert(object("an order", newOrderFields), readNewOrder), {
  title: "NewOrder",
  oneOf: [...orderSchemas("buy", buyOnlyFields), ...orderSchemas("sell")],
  not: { anyOf: contradictoryPaymentSchemas.slice(0, 2) },
});

/** The body of a batch. `readOrderInBatch` validates its orders later, because validating all at once would block the thread. */
export const batchBody = object("a batch", {
  orders: list("orders", rawJsonSchema({ extends: orderBody }), ordersPerBatch),
});

/**
 * Parses the order at index `place` of a batch. If one order is malformed, the whole batch is refused and nothing is
 * executed.
 */
export function readOrderInBatch(body: unknown, place: number): WithTicket<OrderRequest> | Problem {
  const order = readValue(orderBody, body);
  if ("status" in order) return { ...order, message: `orders[${place}]: ${order.message}` };
  return (order.value.paidElsewhere ?? order.value.unpaid)
    ? problem("malformed", `orders[${place}]: an order in a batch cannot have "paid"; place it by itself`)
    : order.value;
}
