/**
 * Parses requests and renders replies for the course's teaching protocol. It follows Bazaar's public API as far as that
 * protocol can support it.
 */

import { fromMinor } from "../../src/market/definition/currency.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { textProblem } from "../../src/market/values/names.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import type { CourseItem, CourseOrder, ItemUpdate, OrderRequest, Reply } from "../protocol/messages.ts";

export interface Answer {
  readonly status: number;
  readonly body: unknown;
  readonly cache?: "hit" | "miss" | "bypass";
  /** Why the request was refused or failed. */
  readonly reason?: string;
}

/** A serialised HTTP reply. */
export interface HttpReply {
  readonly status: number;
  readonly body: string;
  /** The body's media type. */
  readonly type: string;
  /** HTTP headers as a flat list: name, value, name, value, and so on. */
  readonly headers?: readonly string[];
}

/** Answers a request. `body` is parsed JSON, or `undefined` if there was none or it is not JSON. */
export type Route = (method: string, url: string, body: unknown) => Promise<HttpReply>;

export function toHttpReply({ status, body, cache }: Answer): Required<HttpReply> {
  const headers = cache === undefined ? [] : ["x-cache", cache];
  return { status, body: `${JSON.stringify(body)}\n`, type: "application/json", headers };
}

/** The parts of a market definition that replies need. */
export type MarketReplySettings = Pick<MarketDefinition, "resource" | "currency">;

export function renderItem(item: CourseItem, { currency }: MarketReplySettings) {
  return { ...item, price: fromMinor(item.priceMinor, currency), currency };
}

export function renderOrder(
  { id, name, side, quantity, priceMinor, reference }: CourseOrder,
  { currency }: MarketReplySettings,
) {
  const price = fromMinor(priceMinor, currency);
  const totalMinor = priceMinor * quantity;
  const total = fromMinor(totalMinor, currency);
  const line = { id, name, quantity, price, priceMinor };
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
  return errorAnswer(
    500,
    "internal",
    `An order server or a catalog did not answer: ${why}. The outcome of the request is unknown.`,
  );
}

export function refusalAnswer(
  { reason, available }: Extract<Reply, { kind: "refused" }>,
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
