/**
 * The parsers that convert HTTP replies to the results of the client's methods. The parser of a write gets only the
 * body of a 200 reply. The parser of a read gets every reply, including errors.
 */

import { readData, readOptionalData } from "./answers.ts";
import { each, type Fields, fields, list, optionalFields, type Parser, text } from "./fields.ts";
import {
  parseBatch,
  parseCluster,
  parseForgotten,
  parseHold,
  parseItem,
  parseItems,
  parseLeader,
  parseOrder,
  parseRefusal,
  parseSaleState,
} from "./parse.ts";
import { parseChanges } from "./parse-changes.ts";
import * as generated from "./parsers.generated.ts";
import { dataOf, lookup, pageOf, result } from "./results.ts";
import type { WaitingListEntryResult } from "./sale-types.ts";
import type { FinalReply } from "./sender.ts";
import type { ChangesPage, Hold, ItemResult, Refused } from "./types.ts";

const listParser =
  <T>(what: string, parse: Parser<T>): Parser<T[]> =>
  (value) =>
    list(value, what).map(parse);

export const changedItem = result("changed", "item", parseItem);
export const placed = result("placed", "order", parseOrder);
/** A repeated request shows its hold as it is now. One that has ended reserves nothing, so nobody may be charged for it. */
export function held({ data }: Fields): { readonly kind: "held"; readonly hold: Hold } | Refused {
  const hold = parseHold(data);
  if (hold.status === "active") return { kind: "held", hold };
  const message = `The hold ${hold.id}, which this idempotency key made or changed, is ${hold.status} by now.`;
  return parseRefusal({ reason: `hold-${hold.status}`, message, order: hold.order }, 409);
}
export const changedWebhook = result("changed", "webhook", generated.parseWebhook);
export const webhookWithSecret = result("changed", "webhook", (data) => ({
  ...generated.parseWebhook(data),
  secret: text(fields(data, "a webhook"), "secret"),
}));
export const changedSale = result("changed", "sale", generated.parseSale);
export const issuedAdmission = result("issued", "admission", generated.parseAdmission);
export const changedKey = result("changed", "apiKey", generated.parseKey);
export const changedProduct = result("changed", "product", generated.parseProduct);
export const addedLocation = result("added", "location", generated.parseLocation);
export const transferredTransfer = result("transferred", "transfer", generated.parseTransfer);
export const cancelledOrder = result("cancelled", "order", parseOrder);
export const returnedOrder = result("returned", "order", parseOrder);
export const fulfilledOrder = result("fulfilled", "order", parseOrder);
export const refundedOrder = result("refunded", "order", parseOrder);
export const changedOrder = result("changed", "order", parseOrder);
export const copiedPayments = ({ data }: Fields) =>
  ({ kind: "copied", ...generated.parseCopiedPurchase(data) }) as const;
export const recordedRefusal = () => ({ kind: "recorded" }) as const;
export const shippedParcel = result("fulfilled", "order", generated.parsePackingOrder);
export const changedParcel = result("changed", "order", generated.parsePackingOrder);
export const changedDefaults = result("changed", "defaults", generated.parseItemDefaults);
export const releasedHold = result("released", "hold", parseHold);
export const joinedEntry = result("joined", "entry", generated.parseWaitingListEntry);
export const leftEntry = result("left", "entry", generated.parseWaitingListEntry);
export const changedOffers = result("changed", "offers", generated.parseOfferState);
export const removedEntries = ({ data }: Fields) =>
  ({ kind: "removed", ...generated.parseRemovedEntries(data) }) as const;
export const changedAccess = result("changed", "access", generated.parseAccess);
export const batch = result("batch", "results", parseBatch);
export const releasedHolds = ({ data }: Fields) =>
  ({ kind: "released", ...generated.parseReleasedHolds(data) }) as const;
export const forgotten = ({ data }: Fields) => ({ kind: "forgotten", ...parseForgotten(data) }) as const;
export const addedKey = ({ data }: Fields) =>
  ({
    kind: "added",
    apiKey: generated.parseKey(data),
    secret: text(fields(data, "a key"), "secret"),
  }) as const;

export const item = lookup("item-not-found", "item", parseItem);
export const product = lookup("product-not-found", "product", generated.parseProduct);
export const hold = lookup("hold-not-found", "hold", parseHold);
export const sale = lookup("sale-not-found", "sale", parseSaleState);
export const order = lookup("order-not-found", "order", parseOrder);
export const purchase = lookup("order-not-found", "purchase", generated.parsePurchase);
export const orderHistory = lookup("order-not-found", "changes", parseChanges);

export const items = pageOf("items", parseItems);
export const holds = pageOf("holds", listParser("the list of holds", parseHold));
export const entries = pageOf("entries", listParser("the list of entries", generated.parseWaitingListEntry));
export const ordersToShip = pageOf("orders", listParser("the list of orders", generated.parsePackingOrder));
export const purchases = pageOf("purchases", listParser("the list of purchases", generated.parsePurchase));
export const sales = pageOf("sales", listParser("the list of sales", parseSaleState));
export const orders = pageOf("orders", listParser("the list of orders", parseOrder));

export const itemDefaults = dataOf(generated.parseItemDefaults);
export const locations = dataOf(listParser("the list of locations", generated.parseLocation));
export const offerState = dataOf(generated.parseOfferState);
export const saleWarnings = dataOf(listParser("the list of warnings", generated.parseSaleWarning));
export const salesReport = dataOf(generated.parseSalesReport);
export const cashBook = pageOf("rows", listParser("the cash book", generated.parseCashBookRow));
export const webhooks = dataOf(listParser("the list of webhooks", generated.parseWebhook));
export const keys = dataOf(listParser("the list of keys", generated.parseKey));
export const access = dataOf(generated.parseAccess);
export const leader = dataOf(parseLeader);
export const cluster = dataOf(parseCluster);

/** Returns the item from a list reply that contains at most one item. */
export function onlyItem(reply: FinalReply): ItemResult {
  const {
    items: [found],
    facts,
  } = items(reply);
  return found === undefined ? { kind: "missing", facts } : { kind: "found", item: found, facts };
}

export function entryOrOffer({ answer, facts }: FinalReply): WaitingListEntryResult {
  const found = readOptionalData(answer, "entry-not-found", ({ data }) => {
    const { status, hold } = fields(data, "an entry of a waiting list");
    return status === "offered"
      ? ({ kind: "offered", hold: parseHold(hold) } as const)
      : ({ kind: "waiting", entry: generated.parseWaitingListEntry(data) } as const);
  });
  return { ...(found ?? { kind: "missing" }), facts };
}

export function changes({ answer, facts }: FinalReply): ChangesPage {
  return readData(answer, (body) => ({
    changes: parseChanges(body.data),
    next: text(body, "next"),
    ...optionalFields(body, { stockDependsOn: each(text) }),
    facts,
  }));
}
