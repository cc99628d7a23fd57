/**
 * Parses requests and renders replies for the course's teaching protocol. It follows Bazaar's public API as far as that
 * protocol can support it.
 */

import { fromMinor } from "../../src/market/definition/currency.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { textProblem } from "../../src/market/values/names.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import type { MarketItems } from "../protocol/market-items.ts";
import type {
  CourseItem,
  CourseOrder,
  ItemUpdate,
  OrderRequest,
  Refusal,
  Reply,
} from "../protocol/messages.ts";
import type { WireReply } from "../wires/codec/http-codec.ts";

export interface Answer {
  readonly status: number;
  readonly body: unknown;
  readonly cache?: Reply["cache"];
  /** Set if a server did not answer at all. */
  readonly isUnanswered?: true;
  /** Why the request was refused or failed. */
  readonly reason?: string;
}

export function toHttpReply({ status, body, cache }: Answer): WireReply {
  const headers = { "content-type": "application/json", ...(cache !== undefined && { "x-cache": cache }) };
  return { status, headers, body: `${JSON.stringify(body)}\n` };
}

/** The parts of a market definition that replies need. */
export type MarketReplySettings = Pick<MarketDefinition, "currency"> & { readonly items: MarketItems };

export function renderItem(item: CourseItem, { currency, items }: MarketReplySettings) {
  // Bazaar's API has no fractions of a cent.
  const priceMinor = Math.round(item.priceMinor);
  return { ...items.find(item.name), ...item, priceMinor, price: fromMinor(priceMinor, currency), currency };
}

export function renderOrder(
  { name, side, quantity, changedPriceMinor, reference }: Omit<CourseOrder, "number">,
  { currency, items }: MarketReplySettings,
) {
  const listed = items.find(name);
  // The price is unknown if only a student's catalog has the item.
  const priceMinor = changedPriceMinor === undefined ? listed?.priceMinor : Math.round(changedPriceMinor);
  const price = priceMinor && fromMinor(priceMinor, currency);
  const totalMinor = priceMinor && priceMinor * quantity;
  const total = totalMinor && fromMinor(totalMinor, currency);
  const line = { id: listed?.id, name, quantity, price, priceMinor };
  return {
    type: side,
    status: "placed",
    lines: [line],
    name,
    quantity,
    price,
    total,
    totalMinor,
    currency,
    reference,
  };
}

export function errorAnswer(code: number, reason: string, message: string, facts: object = {}): Answer {
  return { status: code, reason, body: { error: { code, reason, message, ...facts } } };
}

/**
 * Builds a 500 answer that says that the request may have taken effect. This protocol has no idempotency keys, so a
 * retry is not safe.
 */
export function unknownOutcomeAnswer(why: string): Answer {
  const message = `An order server or a catalog did not answer: ${why}. The outcome of the request is unknown.`;
  return { ...errorAnswer(500, "internal", message), isUnanswered: true };
}

export function unknownItemAnswer(name: string): Answer {
  return errorAnswer(404, "item-not-found", `There is no item ${JSON.stringify(name)}.`);
}

export function refusalAnswer(
  { reason, available }: Refusal,
  action: string,
  wish: Pick<OrderRequest, "name" | "quantity">,
): Answer {
  const code = reason === "item-not-found" ? 404 : reason === "side-not-allowed" ? 422 : 409;
  const facts = { name: wish.name, requested: wish.quantity, ...(available !== undefined && { available }) };
  return errorAnswer(
    code,
    reason,
    `The request to ${action} ${wish.quantity} of ${JSON.stringify(wish.name)} was refused (${reason}).`,
    facts,
  );
}

const asJsonObject = (body: unknown) => (body ?? {}) as { readonly [field: string]: unknown };

const isIntegerIn = (value: unknown, min: number, max: number): value is number =>
  typeof value === "number" && Number.isInteger(value) && min <= value && value <= max;

/**
 * Parses the body of `POST /orders`, which must have exactly one order line. An item given by id gets the id's digits
 * as its `name`. Unknown fields are ignored.
 */
export function readOrderRequest(body: unknown): OrderRequest | Answer {
  const { lines = [body], type = "buy", reference } = asJsonObject(body);
  if (!Array.isArray(lines) || lines.length !== 1)
    return badRequestAnswer("an order must have exactly one line");
  const { id, name = typeof id === "number" ? String(id) : undefined, quantity } = asJsonObject(lines[0]);
  const { quantityMin, quantityMax } = requestLimits;
  if (typeof name !== "string" || name === "") return badRequestAnswer("name must be a text");
  if (!isIntegerIn(quantity, quantityMin, quantityMax)) {
    return badRequestAnswer(`quantity must be an integer from ${quantityMin} to ${quantityMax}`);
  }
  if (type !== "buy" && type !== "sell") return badRequestAnswer('type must be "buy" or "sell"');
  const hasReference = typeof reference === "string" && textProblem(reference) === undefined;
  return { name, side: type, quantity, ...(hasReference && { reference }) };
}

/** Parses the body of a `PATCH` of an item. */
export function readItemUpdate(body: unknown): ItemUpdate | Answer {
  const { delta = 0, priceMinor, ...others } = asJsonObject(body);
  const { stockMax, priceMinorMax } = requestLimits;
  if (body === undefined || Object.keys(others).length > 0)
    return badRequestAnswer("the body must be JSON with only delta and priceMinor");
  if (!isIntegerIn(delta, -stockMax, stockMax))
    return badRequestAnswer(`delta must be an integer from ${-stockMax} to ${stockMax}`);
  if (priceMinor === undefined) return { delta };
  if (!isIntegerIn(priceMinor, 0, priceMinorMax))
    return badRequestAnswer(`priceMinor must be an integer from 0 to ${priceMinorMax}`);
  return { delta, priceMinor };
}

export function badRequestAnswer(message: string): Answer {
  return errorAnswer(400, "malformed", message);
}
