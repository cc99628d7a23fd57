/** An edit must not leave a sale period that ends before it begins, because nothing could ever be bought in it. */
import { type ValueOf, varint } from "../../lib/codec.ts";
import type { ItemTerms, TermsChange } from "../../market/items/item-terms.ts";
import type { Market } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { safeDefaultsSince } from "../../market/versions.ts";

export const periodReversed = refusal("period-reversed", 186, { from: varint(), until: varint() });

/** Older rules allowed such periods, so an edit that sets neither date is accepted. */
export function checkSalePeriod(
  market: Market,
  before: ItemTerms | undefined,
  change: TermsChange = {},
): ValueOf<typeof periodReversed> | undefined {
  if (market.rules.version < safeDefaultsSince) return undefined;
  if ((change.availableFrom ?? change.availableUntil) === undefined) return undefined;
  const { availableFrom: from = before?.availableFrom, availableUntil: until = before?.availableUntil } =
    change;
  return typeof from === "number" && typeof until === "number" && from > until
    ? { reason: "period-reversed", from, until }
    : undefined;
}
