/**
 * Builds a `Dialect`, which makes requests and parses replies, from a mapping of JSON templates. It is used both for
 * the built-in dialects and for users' mapping files.
 */
import { MalformedReply } from "../../../src/client/fields.ts";
import type { Side } from "../../../src/client/types.ts";
import { insufficientStock } from "../../check/history.ts";
import type { ReportedOrder, ShownItem } from "../port/service.ts";
import type { Dialect, DialectRequest } from "./dialect.ts";
import { type ErrorReplies, type MappedCall, type Mapping, sentPlaceholders } from "./mapping.ts";
import { fillJson, fillText, matchBody, placeholdersIn, type Values } from "./template.ts";

const sides = ["buy", "sell"] as const;

export function mappedDialect(name: string, mapping: Mapping): Dialect {
  const { items, types = { buy: "buy", sell: "sell" }, restock, lookup, search, order, query } = mapping;
  return {
    name,
    items,
    sides: sentPlaceholders(order).includes("type") ? sides : ["buy"],
    numbered: placeholdersIn(order.reply).includes("number"),
    ...(!sentPlaceholders(order).includes("quantity") && { quantityMax: 1 }),
    ...(restock && { restock }),
    item: {
      ask: (name) => requestOf(lookup, { name }),
      read: (body, status = 200) => {
        const row = errorIn(lookup.missing, body, status) ? undefined : rowIn(lookup, body, status);
        return row && itemOf(row);
      },
    },
    ...(search && {
      search: {
        ask: ({ topic = "" }) => requestOf(search, { topic }),
        read: (body, status = 200) =>
          rowsIn(search, body, status).map((row) => ({ name: text(row, "name"), ...itemOf(row) })),
      },
    }),
    order: {
      ask: ({ name, quantity, type }) =>
        requestOf(order, { name, quantity, "quantity:text": String(quantity), type: types[type] }),
      read: (body, status = 200) => {
        if (errorIn(order.outOfStock, body, status)) return insufficientStock;
        const refusal = errorIn(order.refused, body, status);
        if (refusal) return "reason" in refusal ? text(refusal, "reason") : `status ${status}`;
        const row = rowIn(order, body, status);
        if (row === undefined) throw new MalformedReply("the list is empty");
        return orderOf(row, types);
      },
    },
    ...(query && {
      query: {
        ask: (number) => requestOf(query, { number }),
        read: (body, status = 200) => {
          const row = errorIn(query.missing, body, status) ? undefined : rowIn(query, body, status);
          return row && orderOf(row, types);
        },
      },
    }),
  };
}

function requestOf({ request, json, form }: MappedCall, values: Values): DialectRequest {
  const [method, path = ""] = request.split(" ");
  return {
    ...(method === "POST" && { method }),
    path: fillText(path, values, encodeURIComponent),
    ...(json && { body: fillJson(json, values) }),
    ...(form && { form: new URLSearchParams({ ...fillJson(form, values) }).toString() }),
  };
}

/** Returns the placeholder values of the first error template that matches this status and body, or `undefined`. */
function errorIn(errors: ErrorReplies, body: string, status: number): Values | undefined {
  for (const error of errors ?? []) {
    try {
      const [row] = error.status === status ? matchBody(error.reply, body) : [];
      if (row !== undefined) return row;
    } catch (failure) {
      if (!(failure instanceof MalformedReply)) throw failure;
    }
  }
  return undefined;
}

function rowsIn({ reply }: MappedCall, body: string, status: number): Values[] {
  if (status >= 300) throw new MalformedReply("the status is unexpected");
  return matchBody(reply, body);
}

function rowIn(call: MappedCall, body: string, status: number): Values | undefined {
  const rows = rowsIn(call, body, status);
  if (rows.length > 1) throw new MalformedReply("the list has more than one member");
  return rows[0];
}

function itemOf(row: Values): Omit<ShownItem, "name"> {
  const price = ["price", "price?"].find((name) => name in row);
  return {
    quantity: integer(row, "quantity"),
    ...(price && { priceMinor: Math.round(decimal(row, price) * 100) }),
    ...("volume" in row && { volume: integer(row, "volume") }),
    ...("title" in row && { title: text(row, "title") }),
    ...("topic" in row && { topic: text(row, "topic") }),
  };
}

function orderOf(row: Values, types: Readonly<Record<Side, string>>): ReportedOrder {
  // Some servers signal an error with a negative order number, which must not be mistaken for a placed order.
  if ("number" in row && integer(row, "number") < 0) throw new MalformedReply("{number} is negative");
  return {
    ...("number" in row && { number: integer(row, "number") }),
    ...("name" in row && { name: text(row, "name") }),
    ...("type" in row && { side: sideOf(text(row, "type"), types) }),
    ...("quantity" in row && { quantity: integer(row, "quantity") }),
    ...("title" in row && { title: text(row, "title") }),
  };
}

function sideOf(type: string, types: Readonly<Record<Side, string>>): Side {
  const side = sides.find((side) => types[side].toLowerCase() === type.toLowerCase());
  if (side === undefined) throw new MalformedReply(`{type} is neither ${types.buy} nor ${types.sell}`);
  return side;
}

function text(row: Values, name: string): string {
  if (typeof row[name] === "object") throw new MalformedReply(`{${name}} is an object or a list`);
  return String(row[name]);
}

/** Reads a number, which the server may also send as text. */
function decimal(row: Values, name: string): number {
  const digits = text(row, name).trim();
  if (!/^-?\d{1,16}(\.\d+)?$/.test(digits)) throw new MalformedReply(`{${name}} is not a number`);
  return Number(digits);
}

function integer(row: Values, name: string): number {
  const value = decimal(row, name);
  if (!Number.isSafeInteger(value)) throw new MalformedReply(`{${name}} is not an integer`);
  return value;
}
