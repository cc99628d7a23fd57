/**
 * Holds: units that are reserved for a buyer until the hold is confirmed, released or expires. Prices, limits and the
 * stock are checked when a hold is made. So an active hold can always be confirmed. All checks of a hold, including
 * those of other features, are listed in app/policies.ts.
 *
 * Time is counted in ticks, so every replica ends a hold at the same command, whoever leads and whether or not its
 * client is still there.
 */

import { present } from "../../lib/assert.ts";
import type { RecordOf, ValueOf } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { ticks } from "../../lib/units.ts";
import type { ChangeKind } from "../../market/changes/change.ts";
import { type Market, resolveItem, tableIndexOf } from "../../market/state/market.ts";
import type { OneOf } from "../../market/state/reply.ts";
import { putRow, recordChange, removeRows, type Transaction } from "../../market/state/transaction.ts";
import { moveLine, moveLineAndAddVolume } from "../../market/stock/ledger.ts";
import type { unknownItem } from "../../market/stock/stock-refusals.ts";
import type { Mutable, OrderRow } from "../../market/tables/rows.ts";
import { countTowardsLimits } from "../customers/limit-counts.ts";
import { canonicalLocationChoice } from "../orders/allocate.ts";
import type { PlacedDecision } from "../orders/place-order.ts";
import { checkAndAllocateLines, copyReferenceAndCustomer, totalPriceOf } from "../orders/place-order.ts";
import type { lineRefusals } from "../orders/replies.ts";
import { writeOff } from "../orders/write-off.ts";
import {
  addOrderFromHold,
  type Confirmation,
  type ConfirmationMismatch,
  checkConfirmation,
  checkHoldVersion,
  holdChangedRefusal,
} from "./confirmation.ts";
import { namesPayment, paymentDigest, paymentRefusalCause } from "./payment-outcomes.ts";
import {
  type holdChanged,
  holdEnded,
  holdExtended,
  type holdLimitRefusals,
  holdMade,
  type holdTooLong,
  type inactiveHoldRefusals,
  type refundRefusal,
  type releasedReply,
} from "./replies.ts";
import { type extensionBody, type holdBody, holdRules } from "./requests.ts";
import { type holdFilter, selectHolds } from "./select-holds.ts";
import type { HoldEnd, HoldRow } from "./tables.ts";
import { extraTickPerHold, heldUntil, holdSizeInLines, holdsTable, limitsCountedAt } from "./tables.ts";
import { itemReleasesTable, withCustomerMark } from "./voided-holds.ts";

export interface HoldDecision {
  readonly kind: "hold";
  readonly hold: HoldRow;
}

type InactiveHoldRefusal = OneOf<typeof inactiveHoldRefusals>;

type HoldChange = ChangeKind<{ kind: string; hold: HoldRow }>;

export function storeHold(transaction: Transaction, kind: HoldChange, hold: HoldRow): HoldDecision {
  putRow(transaction, holdsTable, hold);
  recordChange(transaction, kind, { hold });
  return { kind: "hold", hold };
}

export function makeHold(
  transaction: Transaction,
  request: RecordOf<typeof holdBody>,
): HoldDecision | OneOf<typeof holdLimitRefusals> | OneOf<typeof lineRefusals> {
  const { market, at } = transaction;
  const { lines, customer, ticksMax, unitsMax } = request;
  const holds = tableIndexOf(market, holdsTable);
  const fits = holds.active.lines + lines.length <= holdRules.of(market).activeHoldLinesMax;
  if (!fits || holds.find(request.hold) !== undefined) return { reason: "too-many-holds" };
  if (request.ticks > ticksMax) return { reason: "hold-too-long", ticks: ticksMax };
  const requested = lines.reduce((sum, { quantity }) => sum + quantity, 0);
  if (requested > unitsMax) return { reason: "hold-too-large", requested, available: unitsMax };
  const selected = checkAndAllocateLines(market, "buy", request);
  if ("reason" in selected) return selected;
  for (const line of selected) moveLine(transaction, line, "free", "held");
  countTowardsLimits(transaction, selected, customer, 1, market.position);
  const hold: Mutable<HoldRow> = {
    hold: request.hold,
    position: market.position,
    shape: request.shape,
    lines: selected,
    totalMinor: totalPriceOf(selected),
    at,
    tick: market.ticks,
    expires: ticks(market.ticks + request.ticks + extraTickPerHold),
  };
  copyReferenceAndCustomer(hold, request);
  if (request.metadata !== undefined) hold.marks = { metadata: request.metadata };
  if (holdRules.of(market).distrustsBuyersReference && transaction.actor?.buyer && request.reference)
    hold.marks = { ...hold.marks, hasBuyersReference: true };
  if (request.sourcing !== undefined) hold.sourcing = canonicalLocationChoice(market, request.sourcing);
  return storeHold(transaction, holdMade, hold);
}

export function confirmHold(
  transaction: Transaction,
  request: Confirmation,
): PlacedDecision | InactiveHoldRefusal | ConfirmationMismatch | ValueOf<typeof refundRefusal> {
  const { market } = transaction;
  const hold = findActiveHold(market, request.hold);
  if ("reason" in hold) return hold;
  const { reference } = request;
  const cause = paymentRefusalCause(hold, reference);
  if (cause !== undefined) return { reason: "refund-due", cause };
  const isPayment = holdRules.of(market).keepsConfirmedPayment && namesPayment(transaction, hold, reference);
  const paid = isPayment
    ? { ...hold, marks: { ...hold.marks, payment: paymentDigest(hold, reference) } }
    : hold;
  return checkConfirmation(market, hold, request) ?? convertHoldToOrder(transaction, paid, request);
}

/** Turns an active hold into an order, at the prices of the hold. */
export function convertHoldToOrder(
  transaction: Transaction,
  hold: HoldRow,
  request: Confirmation,
): PlacedDecision {
  return sellHeldUnits(transaction, hold, () => addOrderFromHold(transaction, hold, request, hold.lines));
}

/** Sells an active hold's units to its customer. `place` creates the order, and the hold then ends as confirmed. */
export function sellHeldUnits(
  transaction: Transaction,
  hold: HoldRow,
  place: () => PlacedDecision,
): PlacedDecision {
  for (const line of hold.lines) moveLineAndAddVolume(transaction, line, "held", "customers");
  // Count the units towards any purchase limits that were set after the hold was made or last changed.
  countTowardsLimits(
    transaction,
    hold.lines,
    hold.customer,
    1,
    transaction.market.position,
    limitsCountedAt(hold),
  );
  const placed = place();
  endHold(transaction, hold, "confirmed", placed.order);
  return placed;
}

export interface ReleaseOptions {
  readonly writeOff?: true;
  /**
   * Called if the released hold was an offer to a customer on a waiting list, to put that customer back on the list. It
   * may be called only once per command, because the new waiting-list entry is keyed by the command's position.
   */
  readonly onOfferWithdrawn?: (offer: HoldRow) => void;
}

export function releaseHold(
  transaction: Transaction,
  id: Hash128,
  options: ReleaseOptions = {},
): HoldDecision | InactiveHoldRefusal {
  const hold = findActiveHold(transaction.market, id);
  if ("reason" in hold) return hold;
  freeHeldUnits(transaction, hold);
  if (options.writeOff) writeOff(transaction, hold.position, hold.lines);
  if (hold.marks?.isOffer) options.onOfferWithdrawn?.(hold);
  return endHold(transaction, hold, "released");
}

/**
 * Releases the oldest holds that match the filter. It stops after `releasedLinesPerCommand` lines, so that the command
 * does not block the replicas for long. With a `version`, it releases nothing if one of them has another.
 */
export function releaseHolds(
  transaction: Transaction,
  filter: RecordOf<typeof holdFilter> & ReleaseOptions & { readonly version?: number },
):
  | Omit<ValueOf<typeof releasedReply>, "position">
  | ValueOf<typeof unknownItem>
  | ValueOf<typeof holdChanged> {
  const { market } = transaction;
  const { name, customer, buyer, ids } = filter;
  const item = name === undefined ? undefined : resolveItem(market, { kind: "name", name });
  if (name !== undefined && item === undefined) return { reason: "item-not-found", item: name };
  const holds = selectHolds(market, filter);
  const { version } = filter;
  const changed =
    version === undefined ? undefined : holds.find((hold) => checkHoldVersion(hold, { version }));
  if (changed !== undefined) return holdChangedRefusal(changed);
  if (item !== undefined && (customer ?? buyer ?? ids) === undefined && holdRules.of(market).voidsHolds)
    putRow(transaction, itemReleasesTable, { item: item.id, position: market.position });
  let [released, left] = [0, holdRules.of(market).releasedLinesPerCommand];
  for (const hold of holds) {
    if (left <= 0) break;
    left -= holdSizeInLines(hold);
    released++;
    releaseHold(transaction, hold.hold, filter);
    if (hold.marks?.isOffer && filter.onOfferWithdrawn !== undefined) break;
  }
  return { kind: "holds-released", released, remaining: holds.length - released };
}

/** Extends an active hold. If the hold already lasts longer than requested, it is returned unchanged. */
export function extendHold(
  transaction: Transaction,
  request: RecordOf<typeof extensionBody>,
): HoldDecision | InactiveHoldRefusal | ValueOf<typeof holdTooLong> {
  const { market } = transaction;
  const hold = findActiveHold(market, request.hold);
  if ("reason" in hold) return hold;
  const expires = ticks(market.ticks + request.ticks + extraTickPerHold);
  if (expires <= hold.expires) return { kind: "hold", hold };
  const left = hold.tick + request.ticksMax - market.ticks;
  if (request.ticks > left) return { reason: "hold-too-long", ticks: Math.max(0, left) };
  return storeHold(transaction, holdExtended, {
    ...hold,
    expires,
    extended: { at: transaction.at, tick: market.ticks },
  });
}

/**
 * Finds a hold in memory by its id. A hold that is past its expiry is returned as expired, even if no command has ended
 * it yet.
 */
export function currentHold(market: Market, id: Hash128): HoldRow | undefined {
  const hold = tableIndexOf(market, holdsTable).find(id);
  if (hold === undefined || hold.end !== undefined || hold.expires > market.ticks) return hold;
  return {
    ...hold,
    end: { how: "expired", position: market.position, at: heldUntil(hold), tick: hold.expires },
  };
}

export function findActiveHold(market: Market, id: Hash128): HoldRow | InactiveHoldRefusal {
  const hold = currentHold(market, id);
  if (hold === undefined) return { reason: "hold-not-found" };
  const { end } = hold;
  if (end === undefined) return hold;
  if (end.how === "confirmed")
    return { reason: "hold-confirmed", order: present(end.order, "a confirmed hold's order") };
  return { reason: end.how === "expired" ? "hold-expired" : "hold-released" };
}

/** The `workIn` of a client's command about one hold. Even a small change encodes and hashes the whole hold. */
export function estimateCostOfHeldComponents(market: Market, { hold }: { readonly hold: Hash128 }): number {
  const found = tableIndexOf(market, holdsTable).find(hold);
  return found === undefined ? 0 : 2 * (holdSizeInLines(found) - found.lines.length);
}

/** Ends an expired hold, and returns its units to the stock. */
export function expireHold(transaction: Transaction, hold: HoldRow): HoldRow {
  freeHeldUnits(transaction, hold);
  return endHold(transaction, hold, "expired").hold;
}

function freeHeldUnits(transaction: Transaction, hold: HoldRow): void {
  for (const line of hold.lines) moveLine(transaction, line, "held", "free");
  countTowardsLimits(transaction, hold.lines, hold.customer, -1, limitsCountedAt(hold));
}

function endHold(
  transaction: Transaction,
  hold: HoldRow,
  how: HoldEnd["how"],
  order?: OrderRow,
): HoldDecision {
  const { market, at } = transaction;
  const end = {
    how,
    position: market.position,
    at,
    tick: market.ticks,
    ...(order && { order: order.number }),
  };
  const isMarked = order === undefined && hold.customer !== undefined && holdRules.of(market).voidsHolds;
  return storeEndedHold(transaction, holdEnded, { ...(isMarked ? withCustomerMark(hold) : hold), end });
}

/** Stores a hold that has ended at the current position, and evicts the oldest ended holds to make room. */
export function storeEndedHold(transaction: Transaction, kind: HoldChange, hold: HoldRow): HoldDecision {
  const held = storeHold(transaction, kind, hold);
  evictOldestEndedHolds(transaction);
  return held;
}

/**
 * Evicts the oldest ended holds from memory, until the remaining ones have at most `endedHoldLinesMax` lines in total.
 */
export function evictOldestEndedHolds(transaction: Transaction): void {
  const { market } = transaction;
  const { ended } = tableIndexOf(market, holdsTable);
  while (ended.lines > holdRules.of(market).endedHoldLinesMax)
    removeRows(transaction, holdsTable, present(ended.rows.oldest, "an ended hold").position);
}

/** The active holds that have expired at this tick, in the order of their positions. */
export function expiredHolds(market: Market, tick: number): readonly HoldRow[] {
  const expired: HoldRow[] = [];
  for (const hold of tableIndexOf(market, holdsTable).active.byPosition.values())
    if (hold.expires <= tick) expired.push(hold);
  return expired.sort((a, b) => a.position - b.position);
}

/** Whether any hold is past its expiry but has not been ended yet. */
export function hasExpiredHolds(market: Market): boolean {
  for (const { expires } of tableIndexOf(market, holdsTable).active.byPosition.values())
    if (expires <= market.ticks) return true;
  return false;
}

/**
 * Ends expired holds, and evicts old ended holds from memory. One call does a limited amount, so that no command blocks
 * the replicas for long. Later `expire-holds` commands do the rest.
 */
export function expireHolds(transaction: Transaction): void {
  const { market } = transaction;
  const { expiredLinesPerCommand, endedHoldTicks } = holdRules.of(market);
  let lines = 0;
  for (const hold of expiredHolds(market, market.ticks)) {
    if (lines >= expiredLinesPerCommand) break;
    lines += holdSizeInLines(hold);
    expireHold(transaction, hold);
  }
  for (let left = expiredLinesPerCommand; left > 0;) {
    const hold = tableIndexOf(market, holdsTable).ended.rows.oldest;
    if (hold === undefined || market.ticks - (hold.end?.tick ?? 0) < endedHoldTicks) break;
    left -= holdSizeInLines(hold);
    removeRows(transaction, holdsTable, hold.position);
  }
}
