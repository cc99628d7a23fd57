/**
 * Policies (command middleware) that make a hidden item look nonexistent to buyers and strangers. They run before all
 * other policies, because any other refusal would reveal the item. Items can be hidden since rules version 9.
 */
import type { ValueOf } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { itemId } from "../../lib/units.ts";
import { isFromBuyerOrStranger, isFromStranger } from "../../market/changes/stranger.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { type ItemReference, referenceText } from "../../market/items/item-reference.ts";
import { isHidden } from "../../market/items/item-table.ts";
import { itemWithId, type Market, resolveItem } from "../../market/state/market.ts";
import type { AnyDecision } from "../../market/state/reply.ts";
import { stockRefusals, unknownItem } from "../../market/stock/stock-refusals.ts";
import { currentHold } from "../holds/rules.ts";
import type { HoldRow } from "../holds/tables.ts";
import { takenLines } from "../holds/taken-lines.ts";
import type { LinesRequest } from "../orders/order-request.ts";

const [shortage] = stockRefusals;
type Shortage = ValueOf<typeof shortage>;
type RefusalWithItem = Shortage | ValueOf<typeof unknownItem>;

const isRefusalAboutItem = (decision: AnyDecision): decision is RefusalWithItem =>
  "reason" in decision && (decision.reason === "insufficient-stock" || decision.reason === "item-not-found");

/**
 * If a hidden component has too little stock, rewrites the refusal in terms of the requested bundle, so that the
 * component is not revealed.
 */
function hideComponentInShortage(market: Market, refusal: Shortage, reference: ItemReference): Shortage {
  const item = resolveItem(market, reference);
  const use = item?.links?.uses?.find(({ id }) => id === refusal.id);
  if (item === undefined || use === undefined || !isHidden(itemWithId(market, use.id))) return refusal;
  const { usedBy: _, held: heldUnits = 0, ...facts } = refusal;
  const requested = Math.ceil(refusal.requested / use.units);
  const available = Math.floor(refusal.available / use.units);
  const held = Math.floor((refusal.available + heldUnits) / use.units) - available;
  return { ...facts, id: item.id, name: item.name, requested, available, ...(held > 0 && { held }) };
}

type LinesCommand = AnyCommand & Pick<LinesRequest, "lines">;
type LinesPolicy<Command extends LinesCommand> = Policy<Command, typeof shortage | typeof unknownItem>;

/**
 * Refuses a request for a hidden item as "item not found". It replaces the item by an id that does not exist, so that
 * the request fails exactly like one for an unknown item. An edited `hold` may keep the hidden units that it already
 * has.
 */
function decideWithoutHiddenItems<Command extends LinesCommand, Decision extends AnyDecision>(
  market: Market,
  command: Command,
  decide: (command: Command) => Decision,
  hold?: HoldRow,
): Decision | RefusalWithItem {
  const lines = [...command.lines];
  const absent = { kind: "id", id: itemId(market.items.length + 1) } as const;
  for (const { line, item } of takenLines(market, command.lines, hold)) {
    const request = lines[line];
    if (request !== undefined && isHidden(item)) lines[line] = { ...request, item: absent };
  }
  const result = decide({ ...command, lines });
  const refusal: AnyDecision = result;
  if (!isRefusalAboutItem(refusal)) return result;
  const reference = command.lines[refusal.line ?? -1]?.item;
  if (reference === undefined) return result;
  return refusal.reason === "item-not-found"
    ? { ...refusal, item: referenceText(reference) }
    : hideComponentInShortage(market, refusal, reference);
}

export const refuseHiddenLinesPolicy: LinesPolicy<LinesCommand & { readonly hold: Hash128 }> = {
  refusals: [shortage, unknownItem],
  decide: ({ market, actor }, command, decide) =>
    isFromBuyerOrStranger({ market, actor })
      ? decideWithoutHiddenItems(market, command, decide, currentHold(market, command.hold))
      : decide(command),
};

/** Concerns only strangers, because buyers may not place orders. */
export const refuseHiddenOrderPolicy: LinesPolicy<LinesCommand> = {
  refusals: [shortage, unknownItem],
  decide: ({ market, actor }, command, decide) =>
    isFromStranger({ market, actor }) ? decideWithoutHiddenItems(market, command, decide) : decide(command),
};

export const refuseHiddenItemPolicy: Policy<
  AnyCommand & { readonly item: ItemReference },
  typeof unknownItem
> = {
  refusals: [unknownItem],
  decide({ market, actor }, command, decide) {
    return isFromBuyerOrStranger({ market, actor }) && isHidden(resolveItem(market, command.item) ?? {})
      ? { reason: "item-not-found", item: referenceText(command.item) }
      : decide(command);
  },
};
