/**
 * Checks each command's effect against a model of what the shopkeeper intends. Each kind of violation ("fault") is
 * reported with its own fixed sentence.
 */
import type { Command, JournalChange, Reply } from "../../src/app/schema.ts";
import type { HoldRow } from "../../src/features/holds/tables.ts";
import type { EntryRow } from "../../src/features/waiting-lists/tables.ts";
import type { OrderLine } from "../../src/market/tables/order-line.ts";
import type { OrderRow } from "../../src/market/tables/rows.ts";
import { isSameName, itemAndItsProduct, itemById, limitingItemsAndProducts } from "./catalog.ts";
import {
  countItemUnits,
  type Hold,
  type Model,
  moveStock,
  recordIntent,
  type WaitingEntry,
} from "./model.ts";
import { findAcquisitionFaults, findWrongLimitRefusal, violationsInBothCatalogs } from "./takings.ts";

/** A command with its reply, and the market's observable state afterwards. */
export interface CommandOutcome {
  readonly command: Command;
  readonly reply: Reply;
  readonly feed: readonly JournalChange[];
  readonly entries: readonly EntryRow[];
  /** The units on hand (available plus held) of each item, in order of item id. */
  readonly onHand: readonly number[];
}

const linesFingerprint = (lines: readonly OrderLine[]): string =>
  JSON.stringify(
    lines.map(({ id, quantity, priceMinor, uses = [] }) => [
      id,
      quantity,
      priceMinor,
      uses.map((use) => [use.id, use.units]).sort(),
    ]),
  );

const isSameWaitingEntry = (
  a: WaitingEntry,
  b: Pick<EntryRow, "customer"> & { readonly item: number },
): boolean => a.item === b.item && isSameName(b.customer, a.customer);

function* judgeOrder(
  model: Model,
  command: Command,
  { lines, customer, reference }: OrderRow,
): Iterable<string> {
  const offer = command.kind === "exchange" ? command.offer : undefined;
  const hold = model.holds.get(("hold" in command ? command.hold : offer)?.join() ?? "");
  if (offer && !isSameName(hold?.customer, customer ?? "")) yield "an exchange took another customer's offer";
  const purchase = { customer, lines, reference, takenAt: model.position, sales: new Set(hold?.sales) };
  model.orders.push(purchase);
  moveStock(model, lines, -1);
  const how = hold ? "a late payment" : "a request";
  if (!hold || hold.row.end) yield* findAcquisitionFaults(model, { how, command, purchase, added: lines });
  if (hold && linesFingerprint(hold.row.lines) !== linesFingerprint(lines))
    yield "a payment bought other goods than were held";
  for (const { id, uses = [] } of lines)
    yield* violationsInBothCatalogs(model, (catalog) =>
      itemById(catalog, id).uses.every((quota) =>
        uses.some((use) => use.id === quota.id && use.units >= quota.units),
      )
        ? []
        : ["an order was not counted by its quota"],
    );
  for (const entry of model.entries)
    if (isSameName(customer, entry.customer)) entry.quantity -= countItemUnits(lines, entry.item);
  model.entries = model.entries.filter(({ quantity }) => quantity > 0);
}

function* judgeOffer(model: Model, hold: Hold): Iterable<string> {
  const entry = model.entries.find(
    ({ item, customer }) => isSameName(hold.customer, customer) && countItemUnits(hold.lines, item) > 0,
  );
  if (model.areOffersPaused) yield "an offer was made during a pause";
  if (entry === undefined || entry.quantity !== countItemUnits(hold.lines, entry.item))
    yield "a customer was offered what they no longer wait for";
  if (entry === undefined) return;
  hold.entry = entry;
  model.entries = model.entries.filter((each) => each !== entry);
  const terms = limitingItemsAndProducts(model.catalog, itemById(model.catalog, entry.item)).map(
    (goods) => goods.terms,
  );
  const isEligible = ({ isBuyer }: WaitingEntry) =>
    !terms.some(({ maxPerCustomer, hidden }) => maxPerCustomer || (hidden && isBuyer));
  const ahead = model.entries.filter(
    ({ item, joinedAt }) => item === entry.item && joinedAt < entry.joinedAt,
  );
  if (ahead.some((each) => each.quantity <= entry.quantity && isEligible(each)))
    yield "an offer skipped a waiting customer";
}

/**
 * Updates the model after a hold was released. If the shop withdrew a waiting-list offer, its customer goes back on the
 * waiting list.
 */
function recordRelease(model: Model, command: Command, { lines, entry, customer }: Hold): void {
  if (command.kind !== "release-hold" && command.kind !== "release-holds") return;
  if (command.writeOff) moveStock(model, lines, -1);
  const isWithdrawn = command.writeOff || (command.kind === "release-holds" && model.areOffersPaused);
  if (isWithdrawn && entry && customer && !model.entries.some((each) => isSameWaitingEntry(each, entry)))
    model.entries.push(entry);
}

function* judgeHold(model: Model, command: Command, row: HoldRow): Iterable<string> {
  const known = model.holds.get(row.hold.join());
  const hold: Hold = known ?? {
    row,
    customer: row.customer,
    lines: [],
    takenAt: model.position,
    sales: new Set(),
  };
  model.holds.set(row.hold.join(), hold);
  if (row.end) recordRelease(model, command, hold);
  const lines = row.end ? [] : row.lines;
  const added = lines.filter(({ id }) => countItemUnits(lines, id) > countItemUnits(hold.lines, id));
  Object.assign(hold, { row, lines });
  if (added.length === 0) return;
  hold.takenAt = model.position;
  const isOffer = !known && row.marks?.isOffer;
  if (isOffer) yield* judgeOffer(model, hold);
  else if (command.by?.buyer && !row.marks?.isOffer && row.expires - model.tick > model.secondsPerItem + 1)
    yield "a buyer took units for longer than buyers may";
  yield* findAcquisitionFaults(model, {
    how: isOffer ? "an offer" : "a request",
    command,
    purchase: hold,
    added,
  });
}

/**
 * Returns what the reply tells the shop to do with a payment: "order N" or "refund". Returns undefined if the reply
 * leaves that open.
 */
function paymentOutcome(
  { orders, holds }: Model,
  { command, reply }: CommandOutcome,
  reference: string,
): string | undefined {
  if (reply.kind === "placed") return `order ${reply.order.number}`;
  if (reply.kind === "ordered-before") {
    if (orders[reply.number]?.reference === reference) return `order ${reply.number}`;
    // The hold already became an order, with a different reference. If another payment caused that order, this payment
    // must be refunded. Otherwise the order's reference may not name a payment at all, so the outcome stays open.
    return "hold" in command && holds.get(command.hold.join())?.row.marks?.isSettled ? "refund" : undefined;
  }
  const isRefund = reply.kind === "refused" && ["hold-changed", "refund-due"].includes(reply.refusal.reason);
  return isRefund && command.kind === "settle-hold" ? "refund" : undefined;
}

function* judgePayment(model: Model, step: CommandOutcome): Iterable<string> {
  const { command, feed } = step;
  if ((command.kind !== "settle-hold" && command.kind !== "confirm-hold") || !command.reference) return;
  const outcome = paymentOutcome(model, step, command.reference);
  if (outcome === undefined) return;
  const key = `${command.hold.join()} ${command.reference}`;
  const payment = model.payments.get(key) ?? { outcome, refundsInFeed: 0 };
  model.payments.set(key, payment);
  payment.refundsInFeed += feed.filter(
    ({ kind }) => kind === "refund-due" || kind === "payment-refused",
  ).length;
  if (payment.outcome !== outcome) yield "a payment had two outcomes";
}

function* judgeAcceptedCommand(model: Model, { command, reply }: CommandOutcome): Iterable<string> {
  const products = model.catalog.map(({ product }) => product);
  recordIntent(model, command, reply);
  for (const [i, item] of model.catalog.entries()) {
    const limit = products[i]?.terms.maxPerCustomer;
    if (
      limit &&
      !itemAndItsProduct(item).some(({ terms }) => terms.maxPerCustomer && terms.maxPerCustomer <= limit)
    )
      yield "an edit lifted a product's limit from a variant";
  }
}

/** Updates the model with a command's outcome, and yields each violation of the shopkeeper's intent. */
export function* judge(model: Model, outcome: CommandOutcome): Iterable<string> {
  const { command, reply, feed, entries, onHand } = outcome;
  if (reply.kind !== "refused") yield* judgeAcceptedCommand(model, outcome);
  else if (reply.refusal.reason === "customer-limit") yield* findWrongLimitRefusal(model, command);
  else if (command.kind === "stage-import" || command.kind === "commit-import") model.staged = [];
  if (reply.kind === "placed") yield* judgeOrder(model, command, reply.order);
  for (const change of feed) {
    if ("hold" in change && "lines" in change.hold) yield* judgeHold(model, command, change.hold);
  }
  for (const change of feed) {
    if (change.kind === "waiting-list-joined")
      for (const entry of model.entries)
        if (isSameWaitingEntry(entry, change.entry)) entry.id = change.entry.hold;
  }
  yield* judgePayment(model, outcome);
  if (
    !model.entries.every((entry) =>
      entries.some((row) => isSameWaitingEntry(entry, row) && row.quantity >= entry.quantity),
    )
  )
    yield "a waiting customer lost their place without an offer";
  if (!model.former && model.catalog.some((item, i) => item.onHand < 0 || item.onHand !== onHand[i]))
    yield "a stock differs from the shelf";
}

export function* findEndOfRunFaults({ payments }: Model): Iterable<string> {
  for (const { outcome, refundsInFeed } of payments.values())
    if (refundsInFeed !== Number(outcome === "refund")) yield "a refund is not in the feed exactly once";
}
