/**
 * Replaces the lines of a hold atomically. Units that stay keep their price and their location. Only the added units
 * need stock and an open sale, and the removed units count as free. So a buyer can swap a size without racing others.
 */

import type { RecordOf, ValueOf } from "../../lib/codec.ts";
import { type Ticks, ticks } from "../../lib/units.ts";
import { referenceText } from "../../market/items/item-reference.ts";
import { defaultLocation } from "../../market/items/item-stock.ts";
import { itemWithId, type Market, resolveItem, tableIndexOf } from "../../market/state/market.ts";
import type { OneOf } from "../../market/state/reply.ts";
import { putRow, recordChange, type Transaction } from "../../market/state/transaction.ts";
import { moveLine } from "../../market/stock/ledger.ts";
import { joinLines, linePartsOf, type OrderLine, sliceLine } from "../../market/tables/order-line.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { countTowardsLimits } from "../customers/limit-counts.ts";
import { checkRemainingLines } from "../orders/check-terms-of-sale.ts";
import { type LineRequest, orderRules, type Sourcing } from "../orders/order-request.ts";
import { checkAndAllocateLines, totalPriceOf } from "../orders/place-order.ts";
import type { lineRefusals } from "../orders/replies.ts";
import { isDownloadInLine } from "../orders/shipping-lines.ts";
import { checkHoldVersion } from "./confirmation.ts";
import {
  type holdCannotGrow,
  type holdChanged,
  type holdLimitRefusals,
  holdRevisedChange,
  type inactiveHoldRefusals,
} from "./replies.ts";
import { type changeHoldBody, holdRules } from "./requests.ts";
import { findActiveHold, type HoldDecision } from "./rules.ts";
import {
  extraTickPerHold,
  type HoldRow,
  holdSizeInLines,
  holdsTable,
  holdVersion,
  limitsCountedAt,
} from "./tables.ts";

type Refusal =
  | OneOf<typeof lineRefusals | typeof inactiveHoldRefusals | typeof holdLimitRefusals>
  | ValueOf<typeof holdChanged | typeof holdCannotGrow>;

/** A requested line, split into the units that the hold already has and the units that must be added. */
interface LineMatch {
  readonly kept: readonly OrderLine[];
  readonly added: LineRequest | undefined;
}

export function changeHold(
  transaction: Transaction,
  request: RecordOf<typeof changeHoldBody>,
): HoldDecision | Refusal {
  const { market } = transaction;
  const hold = findActiveHold(market, request.hold);
  if ("reason" in hold) return hold;
  const outdated = request.version === undefined ? undefined : checkHoldVersion(hold, request);
  if (outdated !== undefined) return outdated;
  const matched = matchLines(market, hold.lines, request.lines);
  if ("reason" in matched) return matched;
  const { matches, dropped } = matched;
  const kept = matches.flatMap((match) => match.kept);
  const wanted = matches.flatMap(({ added }) => added ?? []);
  if (wanted.length + dropped.length === 0) return { kind: "hold", hold };
  const requested = request.lines.reduce((sum, { quantity }) => sum + quantity, 0);
  if (wanted.length > 0 && requested > request.unitsMax)
    return { reason: "hold-too-large", requested, available: request.unitsMax };
  const expires = wanted.length === 0 ? hold.expires : expiryAfterAdding(market, hold, request.ticksMax);
  if (typeof expires !== "number") return expires;
  const basket = { kept, dropped, since: limitsCountedAt(hold) };
  const sourcing = sourcingForAddedUnits(market, hold, kept);
  const added = checkAndAllocateLines(
    market,
    "buy",
    { ...hold, lines: wanted, ...(sourcing && { sourcing }) },
    basket,
  );
  if ("reason" in added)
    return withRequestLineIndex(
      added,
      matches.map((match) => (match.added ? 1 : 0)),
    );
  const unplaced = [...added];
  const joined = matches.map((match) =>
    joinLines([...match.kept, ...unplaced.splice(0, match.added ? 1 : 0)]),
  );
  const lines = joined.flat();
  const tooFew = dropped.length === 0 ? undefined : checkRemainingLines(market, hold.customer, lines);
  if (tooFew !== undefined)
    return withRequestLineIndex(
      tooFew,
      joined.map(({ length }) => length),
    );
  const tooLarge = checkHoldSize(market, hold, lines);
  if (tooLarge !== undefined) return tooLarge;
  for (const line of dropped) moveLine(transaction, line, "held", "free");
  for (const line of added) moveLine(transaction, line, "free", "held");
  // Update the customer's limit counts by removing all old lines and adding all new ones. Counting only the
  // difference would be wrong if a purchase limit was set after the hold was made.
  countTowardsLimits(transaction, hold.lines, hold.customer, -1, basket.since);
  countTowardsLimits(transaction, lines, hold.customer, 1, market.position);
  const changed: HoldRow = {
    ...hold,
    shape: lines.length === 1 ? hold.shape : "lines",
    lines,
    expires,
    totalMinor: totalPriceOf(lines),
    revision: { version: holdVersion(hold) + 1, position: market.position },
  };
  putRow(transaction, holdsTable, changed);
  recordChange(transaction, holdRevisedChange, { hold: changed, before: hold.lines });
  return { kind: "hold", hold: changed };
}

/**
 * Whether the market may shorten a hold. That is allowed only for a waiting-list offer that was never extended. Other
 * holds last as long as the client requested, and a payment may rely on that.
 */
export const canBeShortened = ({ marks, extended }: HoldRow): boolean =>
  marks?.isOffer === true && extended === undefined;

function expiryAfterAdding(
  market: Market,
  hold: HoldRow,
  ticksMax = Number.POSITIVE_INFINITY,
): Ticks | Refusal {
  const latest = market.ticks + ticksMax + extraTickPerHold;
  if (hold.expires <= latest) return hold.expires;
  return canBeShortened(hold) ? ticks(latest) : { reason: "hold-cannot-grow", ticks: ticksMax };
}

/**
 * Distributes the units that a hold already has over the requested lines for the same item, earliest line first. Units
 * that no line needs are returned as `dropped`.
 */
function matchLines(
  market: Market,
  held: readonly OrderLine[],
  requests: readonly LineRequest[],
): { readonly matches: readonly LineMatch[]; readonly dropped: readonly OrderLine[] } | Refusal {
  const rest = [...held];
  const matches: LineMatch[] = [];
  for (const [line, request] of requests.entries()) {
    const item = resolveItem(market, request.item);
    if (item === undefined) return { reason: "item-not-found", line, item: referenceText(request.item) };
    const kept: OrderLine[] = [];
    let missing = request.quantity;
    for (const [i, old] of rest.entries()) {
      const units = old.id === item.id ? Math.min(missing, old.quantity) : 0;
      if (units === 0) continue;
      kept.push(sliceLine(old, 0, units));
      rest[i] = sliceLine(old, units, old.quantity);
      missing -= units;
    }
    matches.push({ kept, added: missing === 0 ? undefined : { ...request, quantity: missing } });
  }
  return { matches, dropped: rest.filter(({ quantity }) => quantity > 0) };
}

/**
 * Decides from which locations added units may come. If the hold must come from one location, that is the location of
 * its existing units, other than downloads.
 */
function sourcingForAddedUnits(
  market: Market,
  { sourcing }: HoldRow,
  kept: readonly OrderLine[],
): Sourcing | undefined {
  if (!sourcing?.isWhole) return sourcing;
  const [part] = kept.flatMap((line) =>
    linePartsOf([line]).filter(
      ({ id, isUnstocked }) => !isUnstocked && !isDownloadInLine(market, line, itemWithId(market, id)),
    ),
  );
  return part === undefined ? sourcing : { isWhole: true, from: [part.location ?? defaultLocation] };
}

/** Converts the refusal's `line` to an index in the request. `counts` says how many checked lines each requested one has. */
function withRequestLineIndex(refusal: Refusal, counts: readonly number[]): Refusal {
  if (!("line" in refusal) || refusal.line === undefined) return refusal;
  const origins = counts.flatMap((count, line) => new Array<number>(count).fill(line));
  return { ...refusal, line: origins[refusal.line] ?? 0 };
}

function checkHoldSize(market: Market, hold: HoldRow, lines: readonly OrderLine[]): Refusal | undefined {
  const parts = linePartsOf(lines).length;
  if (lines.length > requestLimits.linesPerOrder) return { reason: "out-of-range", what: "lines" };
  if (parts > requestLimits.partsPerOrder) return { reason: "out-of-range", what: "parts" };
  if (totalPriceOf(lines) > orderRules.of(market).totalMinorMax)
    return { reason: "out-of-range", what: "total" };
  return checkHoldGrowth(market, hold, { ...hold, lines });
}

/** Refuses a change of a hold that would exceed the market's limit on the total lines of active holds. */
export function checkHoldGrowth(
  market: Market,
  before: HoldRow,
  after: HoldRow,
): { readonly reason: "too-many-holds" } | undefined {
  const growth = holdSizeInLines(after) - holdSizeInLines(before);
  const room = holdRules.of(market).activeHoldLinesMax - tableIndexOf(market, holdsTable).active.lines;
  return growth > Math.max(0, room) ? { reason: "too-many-holds" } : undefined;
}
