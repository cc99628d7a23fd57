/** Policies that restrict buyers to their own holds, and enforce the limits against hoarding. */

import type { ValueOf } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { ItemId } from "../../lib/units.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { effectiveTerms } from "../../market/items/bundle-terms.ts";
import { type Item, itemWithId, type Market, resolveItem, tableIndexOf } from "../../market/state/market.ts";
import type { OneOf } from "../../market/state/reply.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import { linePartsOf } from "../../market/tables/order-line.ts";
import { canBeShortened } from "../holds/change-hold.ts";
import type { holds } from "../holds/feature.ts";
import { inactiveHoldRefusals } from "../holds/replies.ts";
import { holdRules } from "../holds/requests.ts";
import { currentHold } from "../holds/rules.ts";
import { extraTickPerHold, type HoldRow, holdsTable } from "../holds/tables.ts";
import { takenLines } from "../holds/taken-lines.ts";
import { saleEndedRefusals } from "../orders/replies.ts";
import { holdTimesOf, itemsPerBuyerMax, storeHoldTimes } from "./buyer-holds.ts";
import { buyerLimit } from "./replies.ts";
import { accessSettingsOf } from "./tables.ts";

type HoldCommand<Kind> = Extract<OneOf<typeof holds.commands>, { readonly kind: Kind }>;
type LimitRefusal = ValueOf<typeof buyerLimit>;

const [holdNotFound] = inactiveHoldRefusals;
const notFound = { reason: "hold-not-found" } as const;

/** Returns the per-buyer limits on held units and hold time. With access `open` both are 0, which means no limit. */
function buyerLimitsOf(market: Market): { readonly units: number; readonly seconds: number } {
  const { kind, unitsPerBuyer: units, secondsPerItem: seconds } = accessSettingsOf(market);
  return kind === "open" ? { units: 0, seconds: 0 } : { units, seconds };
}

function activeHoldsOfBuyer(market: Market, customer: string): readonly HoldRow[] {
  const all = tableIndexOf(market, holdsTable).activeHoldsOf(customer);
  return all.filter((hold) => hold.customer === customer && hold.expires > market.ticks);
}

function activeHold(market: Market, id: Hash128): HoldRow | undefined {
  const hold = currentHold(market, id);
  return hold?.end === undefined ? hold : undefined;
}

const totalQuantity = (lines: readonly { readonly quantity: number }[]): number =>
  lines.reduce((sum, { quantity }) => sum + quantity, 0);

export function checkBuyerUnitLimit(
  market: Market,
  buyer: string,
  requested: number,
): LimitRefusal | undefined {
  const { units: allowed } = buyerLimitsOf(market);
  if (allowed === 0) return undefined;
  const held = activeHoldsOfBuyer(market, buyer);
  const available = Math.max(0, allowed - held.reduce((sum, { lines }) => sum + totalQuantity(lines), 0));
  if (requested <= available) return undefined;
  const ticks = held.reduce((latest, { expires }) => Math.max(latest, expires - market.ticks), 1);
  return { reason: "buyer-limit", limit: "units", allowed, available, ticks };
}

/**
 * Returns how many ticks (about a second each) from now the buyer may hold these items, up to `requested`. Returns a
 * refusal if the buyer's time runs out by the tick `heldUntil`, or if the buyer has recently held too many different
 * items.
 */
function allowedHoldTicks(
  market: Market,
  buyer: string,
  items: readonly ItemId[],
  requested: number,
  heldUntil = market.ticks + extraTickPerHold,
): number | LimitRefusal {
  const { seconds: allowed } = buyerLimitsOf(market);
  if (allowed === 0 || market.ticks + requested + extraTickPerHold <= heldUntil) return requested;
  const kept = holdTimesOf(market, buyer);
  const available = itemsPerBuyerMax - kept.size;
  if (new Set(items.filter((id) => !kept.has(id))).size > available) {
    const firstEnd = Math.min(...[...kept.values()].map(({ until }) => until)) + allowed;
    return {
      reason: "buyer-limit",
      limit: "items",
      allowed: itemsPerBuyerMax,
      available,
      ticks: firstEnd - market.ticks,
    };
  }
  let granted = requested;
  for (const id of items) {
    const { used = 0, until = 0 } = kept.get(id) ?? {};
    granted = Math.min(granted, Math.max(0, until - market.ticks) + allowed - used);
    if (market.ticks + granted + extraTickPerHold <= heldUntil)
      return {
        reason: "buyer-limit",
        limit: "seconds",
        allowed,
        available: 0,
        ticks: Math.max(until, heldUntil - extraTickPerHold) + allowed - market.ticks,
      };
  }
  return granted;
}

/**
 * Returns the ids of a hold's items, including bundle components. All of them count against the buyer's time limit.
 * Otherwise a buyer could hold a component for ever by alternating between two bundles that contain it.
 */
const heldItemIds = ({ lines }: HoldRow): readonly ItemId[] => [
  ...new Set(linePartsOf(lines).map(({ id }) => id)),
];

const itemAndComponentIds = ({ id, links }: Item): readonly ItemId[] => [
  id,
  ...(links?.uses ?? []).map((use) => use.id),
];

function requestedItemIds(market: Market, { lines }: HoldCommand<"hold" | "change-hold">): readonly ItemId[] {
  const ids: ItemId[] = [];
  for (const line of lines) {
    const item = resolveItem(market, line.item);
    if (item !== undefined) ids.push(...itemAndComponentIds(item));
  }
  return ids;
}

/**
 * Charges a hold's duration against its buyer's time limit. If several holds of one item overlap, that time is charged
 * once.
 */
function chargeHoldTime(transaction: Transaction, buyer: string, id: Hash128): void {
  const { market } = transaction;
  const hold = activeHold(market, id);
  if (hold === undefined || buyerLimitsOf(market).seconds === 0) return;
  const kept = holdTimesOf(market, buyer);
  for (const id of heldItemIds(hold)) {
    const { used = 0, until = 0 } = kept.get(id) ?? {};
    const added = hold.expires - Math.max(market.ticks, until);
    const hasRoom = kept.has(id) || kept.size < itemsPerBuyerMax;
    if (added > 0 && hasRoom) kept.set(id, { id, used: used + added, until: hold.expires });
  }
  storeHoldTimes(transaction, buyer, kept);
}

/**
 * Credits a hold's unused time back to its buyer, who may hold each item only for a limited total time. The current
 * tick (about a second) is not credited. Otherwise a buyer could hold an item for ever by making a new hold in every
 * tick.
 */
function creditUnusedHoldTime(transaction: Transaction, hold: HoldRow): void {
  const { market } = transaction;
  const { customer } = hold;
  const kept = customer === undefined ? undefined : holdTimesOf(market, customer);
  if (customer === undefined || kept === undefined || kept.size === 0) return;
  const others = activeHoldsOfBuyer(market, customer);
  for (const id of heldItemIds(hold)) {
    const before = kept.get(id);
    if (before === undefined) continue;
    const holding = others.filter((other) => linePartsOf(other.lines).some((part) => part.id === id));
    const until = holding.reduce((latest, { expires }) => Math.max(latest, expires), market.ticks + 1);
    if (until < before.until)
      kept.set(id, { id, used: Math.max(0, before.used - (before.until - until)), until });
  }
  storeHoldTimes(transaction, customer, kept);
}

function checkItemsStillOnSale(
  market: Market,
  { lines }: HoldRow,
): OneOf<typeof saleEndedRefusals> | undefined {
  for (const [line, { id }] of lines.entries()) {
    const item = itemWithId(market, id);
    const { name } = item;
    const { retired, availableUntil: until } = effectiveTerms(market.items, item);
    if (retired) return { reason: "item-retired", line, id, name };
    if (until !== undefined && market.time >= until) return { reason: "not-on-sale", line, id, name, until };
  }
  return undefined;
}

/** Limits the units that a buyer holds, and shortens the hold to the time that the buyer has left for its items. */
export const buyerLimits: Policy<HoldCommand<"hold">, typeof buyerLimit> = {
  refusals: [buyerLimit],
  decide(transaction, command, decide) {
    const { market, actor: { buyer } = {} } = transaction;
    // If the requested duration exceeds the market's maximum, do not shorten it. Pass the command on, so that it is
    // refused.
    if (buyer === undefined || command.ticks > command.ticksMax) return decide(command);
    const items = requestedItemIds(market, command);
    const ticks =
      checkBuyerUnitLimit(market, buyer, totalQuantity(command.lines)) ??
      allowedHoldTicks(market, buyer, items, command.ticks);
    if (typeof ticks !== "number") return ticks;
    const result = decide({ ...command, customer: buyer, ticks });
    if ("kind" in result) chargeHoldTime(transaction, buyer, command.hold);
    return result;
  },
};

/**
 * Lets a buyer extend only their own hold, only while its items are on sale, and only within the buyer's time limit.
 */
export const buyerHoldExtensionPolicy: Policy<
  HoldCommand<"extend-hold">,
  typeof holdNotFound | typeof buyerLimit | (typeof saleEndedRefusals)[number]
> = {
  refusals: [holdNotFound, buyerLimit, ...saleEndedRefusals],
  decide(transaction, command, decide) {
    const { market, actor: { buyer } = {} } = transaction;
    if (buyer === undefined) return decide(command);
    const hold = currentHold(market, command.hold);
    if (hold?.customer !== buyer) return notFound;
    if (hold.end !== undefined) return decide(command);
    const items = heldItemIds(hold);
    const ticks =
      checkItemsStillOnSale(market, hold) ??
      allowedHoldTicks(market, buyer, items, command.ticks, hold.expires);
    if (typeof ticks !== "number") return ticks;
    const result = decide({ ...command, ticks });
    if ("kind" in result) chargeHoldTime(transaction, buyer, command.hold);
    return result;
  },
};

/** Returns a refusal if the buyer may not hold the items until the hold expires. */
function checkBuyerTimeLimit(
  market: Market,
  buyer: string,
  items: readonly ItemId[],
  { expires }: HoldRow,
): LimitRefusal | undefined {
  const left = expires - market.ticks - extraTickPerHold;
  const granted = allowedHoldTicks(market, buyer, items, left, expires - 1);
  return typeof granted === "number" ? undefined : granted;
}

/**
 * Adds `ticksMax` to a `change-hold` command: how long the buyer may hold the added units. Returns a refusal if the
 * buyer has too little time left.
 */
function withTimeLimit(
  market: Market,
  buyer: string,
  command: HoldCommand<"change-hold">,
  hold: HoldRow,
): HoldCommand<"change-hold"> | LimitRefusal {
  const { seconds } = buyerLimitsOf(market);
  if (seconds === 0) return command;
  if (!holdRules.of(market).limitsAddedUnits) {
    const before = heldItemIds(hold);
    const further = requestedItemIds(market, command).filter((id) => !before.includes(id));
    return checkBuyerTimeLimit(market, buyer, further, hold) ?? command;
  }
  const added = takenLines(market, command.lines, hold).flatMap(({ item }) => itemAndComponentIds(item));
  const left = hold.expires - market.ticks - extraTickPerHold;
  const ticksMax =
    canBeShortened(hold) || left > seconds
      ? allowedHoldTicks(market, buyer, added, left)
      : (checkBuyerTimeLimit(market, buyer, added, hold) ?? left);
  return typeof ticksMax === "number" ? { ...command, ticksMax } : ticksMax;
}

/** Lets a buyer change only their own hold, within the buyer's limits on units and hold time. */
export const buyerHoldChangePolicy: Policy<
  HoldCommand<"change-hold">,
  typeof holdNotFound | typeof buyerLimit
> = {
  refusals: [holdNotFound, buyerLimit],
  decide(transaction, command, decide) {
    const { market, actor: { buyer } = {} } = transaction;
    if (buyer !== undefined && currentHold(market, command.hold)?.customer !== buyer) return notFound;
    const hold = activeHold(market, command.hold);
    if (hold === undefined) return decide(command);
    const limited =
      buyer === undefined
        ? command
        : (checkBuyerUnitLimit(market, buyer, totalQuantity(command.lines) - totalQuantity(hold.lines)) ??
          withTimeLimit(market, buyer, command, hold));
    const result = "reason" in limited ? limited : decide(limited);
    if (!("kind" in result) || buyerLimitsOf(market).seconds === 0) return result;
    creditUnusedHoldTime(transaction, hold);
    if (buyer !== undefined) chargeHoldTime(transaction, buyer, command.hold);
    return result;
  },
};

/** Lets a buyer act only on their own hold. If the command ends the hold, its unused time is credited to the buyer. */
export const holdOwnerOnlyPolicy: Policy<AnyCommand & { readonly hold: Hash128 }, typeof holdNotFound> = {
  refusals: [holdNotFound],
  decide(transaction, command, decide) {
    const { market, actor: { buyer } = {} } = transaction;
    if (buyer !== undefined && currentHold(market, command.hold)?.customer !== buyer) return notFound;
    const hold = buyerLimitsOf(market).seconds === 0 ? undefined : activeHold(market, command.hold);
    const result = decide(command);
    if (hold !== undefined && "kind" in result) creditUnusedHoldTime(transaction, hold);
    return result;
  },
};
