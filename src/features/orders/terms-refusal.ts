/** Which requests the terms of an item or of its product refuse: retirement, sale dates and limits. */

import type { Position } from "../../lib/units.ts";
import type { Side } from "../../market/definition/definition.ts";
import type { StoredTerms } from "../../market/items/item-terms.ts";
import { type Item, itemWithId, type Market } from "../../market/state/market.ts";
import type { OneOf } from "../../market/state/reply.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import { foldName } from "../../market/values/names.ts";
import { isFullOfCounts, type Limited, unitsBought } from "../customers/purchases.ts";
import type { termsRefusals } from "./replies.ts";

/** The lines of a hold that a request changes, or of an order from which it exchanges units. */
export interface Basket {
  readonly kept: readonly OrderLine[];
  readonly dropped: readonly OrderLine[];
  /** Only in an exchange: the lines that cease to count for the customer, instead of `dropped`. */
  readonly returned?: readonly OrderLine[];
  /** The position at which their units were counted for the customer. */
  readonly since: Position;
}

export interface TermsRequest {
  readonly side: Side;
  readonly customer: string | undefined;
  /** The item of each line. `requested` has its units. */
  readonly items: readonly Item[];
  readonly basket: Basket | undefined;
}

/** An item or a product. */
interface Subject {
  readonly key: Limited;
  readonly product?: string;
  readonly requested: number;
  /** Its terms, if the item is one of its items. */
  termsOf(item: Item): StoredTerms | undefined;
}

type Refusal = OneOf<typeof termsRefusals>;

/** Why the line's units are refused, if so. */
export function termsRefusal(market: Market, request: TermsRequest, line: number): Refusal | undefined {
  const item = request.items[line] as Item;
  const { id: key, requested, links } = item;
  const own = { key, requested, termsOf: (each: Item) => (each === item ? item.terms : undefined) };
  const refusal = subjectRefusal(market, request, line, own);
  const product = links?.product;
  if (refusal !== undefined || product?.terms === undefined) return refusal;
  const termsOf = ({ links: other }: Item) =>
    other?.product?.name === product.name ? other.product.terms : undefined;
  const variants = [...new Set(request.items)].filter(termsOf);
  const units = variants.reduce((sum, variant) => sum + variant.requested, 0);
  return subjectRefusal(market, request, line, {
    key: foldName(product.name),
    product: product.name,
    requested: units,
    termsOf,
  });
}

function subjectRefusal(
  market: Market,
  request: TermsRequest,
  line: number,
  subject: Subject,
): Refusal | undefined {
  const { side, customer, basket } = request;
  const item = request.items[line] as Item;
  const terms = subject.termsOf(item);
  if (terms === undefined) return undefined;
  const { id, name } = item;
  const { retired, maxPerOrder, maxPerCustomer, availableFrom: from, availableUntil: until } = terms;
  if (retired) return { reason: "item-retired", line, id, name };
  if (side === "sell") return undefined;
  const { time: now } = market;
  if ((from !== undefined && now < from) || (until !== undefined && now >= until)) {
    const dates = { ...(from !== undefined && { from }), ...(until !== undefined && { until }) };
    return { reason: "not-on-sale", line, id, name, ...dates };
  }
  const { kept, counted } = basket === undefined ? { kept: 0, counted: 0 } : unitsIn(market, basket, subject);
  const requested = subject.requested + kept;
  const { product } = subject;
  const limited = { line, id, name, requested };
  if (maxPerOrder !== undefined && requested > maxPerOrder)
    return {
      reason: "max-quantity-exceeded",
      ...limited,
      available: maxPerOrder,
      ...(product && { product }),
    };
  if (maxPerCustomer === undefined) return undefined;
  if (customer === undefined) return { reason: "customer-required", line, id, name };
  const bought = unitsBought(market, subject.key, customer);
  if (bought === 0 && isFullOfCounts(market))
    return { reason: "out-of-range", what: "the number of customers" };
  const available = Math.max(0, maxPerCustomer - Math.max(0, bought - counted));
  return requested > available
    ? { reason: "customer-limit", ...limited, available, ...(product && { product }) }
    : undefined;
}

/** The subject's units that stay in the basket, and those of the basket that the customer's count includes. */
function unitsIn(market: Market, { kept, dropped, returned = dropped, since }: Basket, { termsOf }: Subject) {
  const sum = (lines: readonly OrderLine[], counts: (terms: StoredTerms) => boolean): number =>
    lines.reduce((units, { id, quantity }) => {
      const terms = termsOf(itemWithId(market, id));
      return terms !== undefined && counts(terms) ? units + quantity : units;
    }, 0);
  return {
    kept: sum(kept, () => true),
    counted: sum(
      [...kept, ...returned],
      ({ countedSince }) => countedSince !== undefined && since >= countedSince,
    ),
  };
}
