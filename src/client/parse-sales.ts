/** Parses sales, their queues and waiting lists, as parse.ts does other replies. Words of a newer service are passed on. */

import { fields, integer, list, number, optionalFields, optionalInteger, text } from "./fields.ts";
import { parseHold } from "./parse.ts";
import type { Admission, OfferState, QueueState, SaleState } from "./sale-types.ts";
import type { Hold, Sale, WaitingListEntry } from "./types.ts";

export function parseSale(value: unknown): Sale {
  const sale = fields(value, "a sale");
  return {
    name: text(sale, "name"),
    status: text(sale, "status") as Sale["status"],
    items: list(sale.items, `"items"`).map(String),
    products: list(sale.products, `"products"`).map(String),
    opensAt: text(sale, "opensAt"),
    admissionSeconds: integer(sale, "admissionSeconds"),
    seedHash: text(sale, "seedHash"),
    admitted: optionalInteger(sale, "admitted") ?? 0,
    buyers: optionalInteger(sale, "buyers") ?? 0,
    ...optionalFields(sale, { seed: text, issued: integer }),
  };
}

export function parseSaleState(value: unknown): SaleState {
  const sale = fields(value, "a sale");
  return {
    ...parseSale(sale),
    available: integer(sale, "available"),
    held: integer(sale, "held"),
    waiting: integer(sale, "waiting"),
  };
}

export function parseSales(value: unknown): SaleState[] {
  return list(value, "the list of sales").map(parseSaleState);
}

export function parseAdmission(value: unknown): Admission {
  const admission = fields(value, "an admission");
  return { ticket: text(admission, "ticket"), expiresIn: integer(admission, "expiresIn") };
}

export function parseQueueState(value: unknown): QueueState {
  const state = fields(value, "the reply of a queue");
  return {
    ticket: text(state, "ticket"),
    status: text(state, "status") as QueueState["status"],
    retryIn: number(state, "retryIn"),
    sale: text(state, "sale") as Sale["status"],
    available: integer(state, "available"),
    held: integer(state, "held"),
    ...optionalFields(state, { opensIn: number, rank: integer, place: integer, expiresIn: number }),
  };
}

export function parseEntry(value: unknown): WaitingListEntry {
  const entry = fields(value, "an entry of a waiting list");
  return {
    id: text(entry, "id"),
    status: text(entry, "status") as WaitingListEntry["status"],
    name: text(entry, "name"),
    quantity: integer(entry, "quantity"),
    createdAt: text(entry, "createdAt"),
    ...optionalFields(entry, { place: integer, customer: text, reference: text }),
  };
}

export function parseEntries(value: unknown): WaitingListEntry[] {
  return list(value, "the waiting list").map(parseEntry);
}

export function parseEntryOrOffer(
  value: unknown,
):
  | { readonly kind: "waiting"; readonly entry: WaitingListEntry }
  | { readonly kind: "offered"; readonly hold: Hold } {
  const { status, hold } = fields(value, "an entry of a waiting list");
  return status === "offered"
    ? { kind: "offered", hold: parseHold(hold) }
    : { kind: "waiting", entry: parseEntry(value) };
}

export const parseOfferState = (value: unknown): OfferState => ({
  paused: fields(value, "the state of offers").paused === true,
});

export function parseRemoved(value: unknown): { readonly removed: number; readonly remaining: number } {
  const counts = fields(value, "a removal");
  return { removed: integer(counts, "removed"), remaining: integer(counts, "remaining") };
}
