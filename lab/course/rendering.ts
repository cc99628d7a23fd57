/** Parses requests and renders replies like our public API, as far as this protocol supports it. */

import { fromMinor } from "../../src/market/definition/currency.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import type { CourseItem, CourseOrder, OrderRequest, Reply } from "./messages.ts";

export interface Answer {
  readonly status: number;
  readonly body: unknown;
  readonly cache?: "hit" | "miss" | "bypass";
}

/** The parts of a market definition that replies need. */
export type Labels = Pick<MarketDefinition, "resource" | "currency">;

export function renderItem(item: CourseItem, { currency }: Labels) {
  return { ...item, price: fromMinor(item.priceMinor, currency), currency };
}

export function renderOrder({ id, name, side, quantity, priceMinor }: CourseOrder, { currency }: Labels) {
  const price = fromMinor(priceMinor, currency);
  const totalMinor = priceMinor * quantity;
  const total = fromMinor(totalMinor, currency);
  const line = { id, name, quantity, price, priceMinor };
  return { type: side, status: "placed", lines: [line], name, quantity, price, total, totalMinor, currency };
}

export function wrong(code: number, reason: string, message: string, facts: object = {}): Answer {
  return { status: code, body: { error: { code, reason, message, ...facts } } };
}

/** The outcome is unknown, and there is no key for a safe retry. */
export function failed(why: string): Answer {
  return wrong(
    500,
    "internal",
    `An order replica or the catalog did not answer: ${why}. The outcome of the request is unknown.`,
  );
}

export function refusal(
  { reason, available }: Extract<Reply, { kind: "refused" }>,
  wish: OrderRequest,
): Answer {
  const code = reason === "item-not-found" ? 404 : reason === "side-not-allowed" ? 422 : 409;
  const facts = { name: wish.name, requested: wish.quantity, ...(available !== undefined && { available }) };
  return wrong(code, reason, `The catalog refuses to ${wish.side} ${wish.quantity} of ${wish.name}.`, facts);
}

/** Parses the body of `POST /orders`, which has one line. Other fields, and keys, are ignored. */
export function readOrderRequest(body: unknown): OrderRequest | Answer {
  const { name, quantity, type = "buy" } = (body ?? {}) as { readonly [field: string]: unknown };
  const { quantityMin, quantityMax } = requestLimits;
  const isWhole = typeof quantity === "number" && Number.isInteger(quantity);
  if (typeof name !== "string" || name === "") return malformed("name must be a text");
  if (!isWhole || quantity < quantityMin || quantity > quantityMax) {
    return malformed(`quantity must be a whole number from ${quantityMin} to ${quantityMax}`);
  }
  if (type !== "buy" && type !== "sell") return malformed('type must be "buy" or "sell"');
  return { name, side: type, quantity };
}

function malformed(message: string): Answer {
  return wrong(400, "malformed", message);
}
