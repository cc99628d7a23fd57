/** Parses replies about sales, queues and waiting lists. Unknown enumeration values are returned unchanged. */

import { fields, integer, list, type Parser } from "./fields.ts";
import { parseHold } from "./parse.ts";
import * as generated from "./parsers.generated.ts";
import type { Admission, OfferState, QueueState, SaleState } from "./sale-types.ts";
import type { Hold, Sale, WaitingListEntry } from "./types.ts";

export const parseSale: Parser<Sale> = generated.parseSale;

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

export const parseAdmission: Parser<Admission> = generated.parseAdmission;

export const parseQueueState: Parser<QueueState> = generated.parsePlace;

export const parseEntry: Parser<WaitingListEntry> = generated.parseWaitingListEntry;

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

export const parseOfferState: Parser<OfferState> = generated.parseOfferState;

export const parseRemoved: Parser<{ readonly removed: number; readonly remaining: number }> =
  generated.parseRemovedEntries;
