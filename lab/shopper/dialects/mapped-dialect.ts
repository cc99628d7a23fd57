/**
 * Builds a `Dialect`, which makes requests and parses replies, from a mapping of JSON templates. It is used both for
 * the built-in dialects and for users' mapping files.
 */

import { type Fields, fill, fillText, placeholdersIn } from "../../../published/wires/codec/template.ts";
import type { Template } from "../../../published/wires/codec/wire.ts";
import { MalformedReply } from "../../../src/client/fields.ts";
import type { Side } from "../../../src/client/types.ts";
import { insufficientStockReason } from "../../check/history.ts";
import type { ReportedItem, ReportedOrder } from "../port/service.ts";
import type { Dialect, DialectRequest } from "./dialect.ts";
import { type ErrorReplies, type MappedCall, type Mapping, sentPlaceholders } from "./mapping.ts";
import { mappingNotation, matchBody } from "./template.ts";

const sides = ["buy", "sell"] as const;

export function dialectFromMapping(name: string, mapping: Mapping): Dialect {
  const { items, types = { buy: "buy", sell: "sell" }, restock, lookup, search, order, query } = mapping;
  return {
    name,
    items,
    sides: sentPlaceholders(order).includes("type") ? sides : ["buy"],
    numbered: placeholdersIn(order.reply).includes("number"),
    ...(!sentPlaceholders(order).includes("quantity") && { quantityMax: 1 }),
    ...(restock && { restock }),
    item: {
      ask: (name) => fillRequestTemplate(lookup, { name }),
      read: (body, status, name) => readFound(lookup, itemFromRow, body, status, { name }),
    },
    ...(search && {
      search: {
        ask: ({ topic = "" }) => fillRequestTemplate(search, { topic }),
        read: (body, status = 200) =>
          matchReplyRows(search, body, status).map((row) => ({
            name: readText(row, "name"),
            ...itemFromRow(row),
          })),
      },
    }),
    order: {
      ask: ({ name, quantity, type }) =>
        fillRequestTemplate(order, { name, quantity, "quantity:text": String(quantity), type: types[type] }),
      read: (body, status = 200) => {
        if (matchErrorReply(order.outOfStock, body, status)) return insufficientStockReason;
        const refusal = matchErrorReply(order.refused, body, status);
        if (refusal) return "reason" in refusal ? readText(refusal, "reason") : `status ${status}`;
        const placed = readFound(order, (row) => orderFromRow(row, types), body, status);
        if (placed === undefined) throw new MalformedReply("the list is empty");
        return placed;
      },
    },
    ...(query && {
      query: {
        ask: (number) => fillRequestTemplate(query, { number }),
        read: (body, status, number) =>
          readFound(query, (row) => orderFromRow(row, types), body, status, { number }),
      },
    }),
  };
}

function fillRequestTemplate({ request, json, form }: MappedCall, values: Fields): DialectRequest {
  const [method, path = ""] = request.split(" ");
  const filled = (body: object) => fill(body as Template, values, mappingNotation) as Record<string, string>;
  return {
    ...(method === "POST" && { method }),
    path: fillText(path, values, mappingNotation, encodeURIComponent),
    ...(json && { body: filled(json) }),
    ...(form && { form: new URLSearchParams(filled(form)).toString() }),
  };
}

/** Returns the placeholder values of the first error template that matches this status and body, or `undefined`. */
function matchErrorReply(errors: ErrorReplies, body: string, status: number): Fields | undefined {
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

function matchReplyRows({ reply }: MappedCall, body: string, status: number, sent?: Fields): Fields[] {
  if (status >= 300) throw new MalformedReply("the status is unexpected");
  return matchBody(reply, body, sent);
}

/** Reads the reply about one item or order. Returns `undefined` if the reply says that there is none. */
function readFound<Told>(
  call: Mapping["lookup"],
  fromRow: (row: Fields) => Told,
  body: string,
  status = 200,
  sent?: Fields,
): Told | undefined {
  if (matchErrorReply(call.missing, body, status)) return undefined;
  const [row, other] = matchReplyRows(call, body, status, sent);
  if (other !== undefined) throw new MalformedReply("the list has more than one member");
  return row && fromRow(row);
}

function itemFromRow(row: Fields): Omit<ReportedItem, "name"> {
  const price = ["price", "price?"].find((name) => name in row);
  return {
    quantity: readInteger(row, "quantity"),
    ...(price && { priceMinor: Math.round(readDecimal(row, price) * 100) }),
    ...("volume" in row && { volume: readInteger(row, "volume") }),
    ...("title" in row && { title: readText(row, "title") }),
    ...("topic" in row && { topic: readText(row, "topic") }),
  };
}

function orderFromRow(row: Fields, types: Readonly<Record<Side, string>>): ReportedOrder {
  // Some servers signal an error with a negative order number, which must not be mistaken for a placed order.
  if ("number" in row && readInteger(row, "number") < 0) throw new MalformedReply("{number} is negative");
  return {
    ...("number" in row && { number: readInteger(row, "number") }),
    ...("name" in row && { name: readText(row, "name") }),
    ...("type" in row && { side: parseSide(readText(row, "type"), types) }),
    ...("quantity" in row && { quantity: readInteger(row, "quantity") }),
    ...("title" in row && { title: readText(row, "title") }),
  };
}

function parseSide(type: string, types: Readonly<Record<Side, string>>): Side {
  const side = sides.find((side) => types[side].toLowerCase() === type.toLowerCase());
  if (side === undefined) throw new MalformedReply(`{type} is neither ${types.buy} nor ${types.sell}`);
  return side;
}

function readText(row: Fields, name: string): string {
  if (typeof row[name] === "object") throw new MalformedReply(`{${name}} is an object or a list`);
  return String(row[name]);
}

/** Reads a number, which the server may also send as text. */
function readDecimal(row: Fields, name: string): number {
  const digits = readText(row, name).trim();
  if (!/^-?\d{1,16}(\.\d+)?$/.test(digits)) throw new MalformedReply(`{${name}} is not a number`);
  return Number(digits);
}

function readInteger(row: Fields, name: string): number {
  const value = readDecimal(row, name);
  if (!Number.isSafeInteger(value)) throw new MalformedReply(`{${name}} is not an integer`);
  return value;
}
