/**
 * Checks what strangers learn of an item that the operator hides and shows by turns. It follows
 * docs/build/access.md#exact-rules, and imports no production code. The item has no stock, so every order and hold is refused,
 * and the reason tells whether the stranger could see the item.
 */
import { describeCall, type RecordedCall } from "./model-calls.ts";
import type { FeedChange } from "./model-feed.ts";

export const draftItem = { name: "Draft", priceMinor: 100, quantity: 0 } as const;

export interface HiddenItemFacts {
  readonly feed: readonly FeedChange[];
  readonly hasToken: boolean;
  /** Whether the market may have had rules under which strangers' writes see hidden items. */
  readonly isUpgraded: boolean;
}

function findLeak(call: RecordedCall, { feed, hasToken, isUpgraded }: HiddenItemFacts): string | undefined {
  const { url, status, reason, position = 0 } = call;
  const mayAdminister = !hasToken && !call.isProxied;
  if (!mayAdminister && call.hasHiddenItem) return "a stranger read a hidden item";
  if (!mayAdminister && url.startsWith("/changes") && status === 200) return "a stranger read the feed";
  const isDecided = reason === "item-not-found" || reason === "insufficient-stock";
  if (!call.asksForDraft || !isDecided) return undefined;
  const edit = feed.findLast((change) => change.position < position && change.item?.name === draftItem.name);
  const isHidden = edit?.item?.hidden === true && !mayAdminister;
  if (reason === "item-not-found") return isHidden ? undefined : "an item was hidden without cause";
  return isHidden && !isUpgraded ? "a stranger's write found a hidden item" : undefined;
}

/** Describes the first call without credentials that saw too much or too little, if there is one. */
export function findHiddenItemViolation(
  calls: readonly RecordedCall[],
  facts: HiddenItemFacts,
): string | undefined {
  for (const call of calls) {
    const problem = call.by === undefined ? findLeak(call, facts) : undefined;
    if (problem !== undefined) return `${problem}: ${describeCall(call)}`;
  }
  return undefined;
}
