/**
 * Checks a request against the terms of sale (retirement, sale dates and purchase limits) of each item, its product and
 * its components.
 */

import type { ItemId, Position } from "../../lib/units.ts";
import type { Side } from "../../market/definition/definition.ts";
import { ownAndProductTerms } from "../../market/items/bundle-terms.ts";
import { isHidden } from "../../market/items/item-table.ts";
import {
  limitTermNames,
  type TermDeclaration,
  type TermName,
  termDeclarations,
} from "../../market/items/term-declarations.ts";
import { type Item, itemWithId, type Market } from "../../market/state/market.ts";
import type { OneOf } from "../../market/state/reply.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import { areLimitCountsFull, unitsBought } from "../customers/limit-counts.ts";
import { type LimitSubject, limitSubjectsOf, limitUsagePerUnit } from "../customers/limit-subjects.ts";
import type { termsRefusals } from "./replies.ts";

/**
 * The units that the customer already has before a request: the lines of the hold that is being changed, or of the
 * order in which units are being exchanged.
 */
export interface ExistingUnits {
  readonly kept: readonly OrderLine[];
  readonly dropped: readonly OrderLine[];
  /**
   * The lines that the customer gives back, if this is an exchange. If set, they are subtracted from the customer's
   * limit counts in place of `dropped`.
   */
  readonly returned?: readonly OrderLine[];
  /**
   * The log position at which the units in `kept` and `dropped` were counted towards the customer's purchase limits.
   */
  readonly since: Position;
}

export interface TermsRequest {
  readonly side: Side;
  readonly customer: string | undefined;
  /** The requested lines, including the components of bundles. */
  readonly lines: readonly OrderLine[];
  readonly basket: ExistingUnits | undefined;
}

type Refusal = OneOf<typeof termsRefusals>;

/** Checks a line of a purchase against the terms of one item or product. */
type TermCheck = (
  market: Market,
  request: TermsRequest,
  line: number,
  subject: LimitSubject,
) => Refusal | undefined;

/**
 * The check that enforces each term, or `null` if it needs none here. The first refusal counts, so add new checks at the
 * end. `retired` is checked before all others, and also for sell orders.
 */
const termChecks: Readonly<Record<Exclude<TermName, "retired">, TermCheck | null>> = {
  ...{ unit: null, hidden: null, requiresShipping: null, coversBundles: null },
  availableFrom: checkSaleDates,
  availableUntil: checkSaleDates,
  maxPerOrder: checkPurchaseLimits,
  maxPerCustomer: checkPurchaseLimits,
};

/** Wraps the check of a term that is not a limit. It then runs once per line, with the item's value or else its product's. */
const withShownTerms =
  (check: TermCheck): TermCheck =>
  (market, request, line, { item, product }) =>
    item.id === request.lines[line]?.id && (product === undefined || item.terms === undefined)
      ? check(market, request, line, {
          key: item.id,
          item,
          terms: ownAndProductTerms(item),
          ignoresBundles: true,
        })
      : undefined;

function checksOf(isSelected: (name: TermName) => boolean): readonly TermCheck[] {
  const checks = new Set<TermCheck>();
  for (const [name, check] of Object.entries(termChecks) as [TermName, TermCheck | null][])
    if (check !== null && isSelected(name))
      checks.add(limitTermNames.some((limit) => limit === name) ? check : withShownTerms(check));
  return [...checks];
}

const allChecks = checksOf(() => true);
/** The checks that removing units can fail: those of all counts except maximums. */
const checksAfterRemoval = checksOf((name) => {
  const { kind, merge }: TermDeclaration = termDeclarations[name];
  return kind === "count" && merge !== "lower";
});

/** Returns a refusal if any terms of sale forbid the line. */
export function checkTermsOfSale(market: Market, request: TermsRequest, line: number): Refusal | undefined {
  const taken = request.lines[line] as OrderLine;
  const { id, name } = itemWithId(market, taken.id);
  for (const subject of limitSubjectsOf(market, taken)) {
    if (subject.terms.retired && subject.item.id === id) return { reason: "item-retired", line, id, name };
    if (request.side === "sell") continue;
    for (const check of allChecks) {
      const refusal = check(market, request, line, subject);
      if (refusal !== undefined) return refusal;
    }
  }
  return undefined;
}

/** Returns a refusal if the lines that a hold has left after a removal break a term, such as a minimum. */
export function checkRemainingLines(
  market: Market,
  customer: string | undefined,
  lines: readonly OrderLine[],
): Refusal | undefined {
  for (const check of checksAfterRemoval)
    for (const [line, remaining] of lines.entries())
      for (const subject of limitSubjectsOf(market, remaining)) {
        const refusal = check(market, { side: "buy", customer, lines, basket: undefined }, line, subject);
        if (refusal !== undefined) return refusal;
      }
  return undefined;
}

function checkSaleDates(
  market: Market,
  request: TermsRequest,
  line: number,
  subject: LimitSubject,
): Refusal | undefined {
  const { availableFrom: from, availableUntil: until } = subject.terms;
  const isLate =
    until !== undefined && market.time >= until && !isEvenExchange(market, request, subject.item);
  if (!isLate && (from === undefined || market.time >= from)) return undefined;
  const { id, name } = itemWithId(market, (request.lines[line] as OrderLine).id);
  const dates = { ...(from !== undefined && { from }), ...(until !== undefined && { until }) };
  return { reason: "not-on-sale", line, id, name, ...dates };
}

/**
 * Returns a grouping key: items with the same key are interchangeable in an exchange. Variants are grouped by their
 * product, and other items by their `availableUntil` date.
 */
const exchangeGroupOf = ({ links, terms }: Item): string | number | undefined =>
  links?.product?.name ?? terms?.availableUntil;

/**
 * Whether the request is an exchange that gives back at least as many units as it takes, counting only items that are
 * interchangeable with `item` (see `exchangeGroupOf`).
 */
function isEvenExchange(market: Market, { lines, basket }: TermsRequest, item: Item): boolean {
  if (basket?.returned === undefined || !market.rules.allowsLateExchanges) return false;
  const isAlike = (id: ItemId): boolean => exchangeGroupOf(itemWithId(market, id)) === exchangeGroupOf(item);
  const unitsIn = (some: readonly OrderLine[]): number =>
    some.reduce((sum, { id, quantity, uses = [] }) => {
      const used = uses.reduce((units, use) => units + (isAlike(use.id) ? use.units : 0), 0);
      return sum + quantity * Math.max(used, isAlike(id) ? 1 : 0);
    }, 0);
  return unitsIn(lines) <= unitsIn(basket.returned);
}

function checkPurchaseLimits(
  market: Market,
  { customer, lines, basket }: TermsRequest,
  line: number,
  subject: LimitSubject,
): Refusal | undefined {
  const { maxPerOrder, maxPerCustomer } = subject.terms;
  if ((maxPerOrder ?? maxPerCustomer) === undefined) return undefined;
  const taken = lines[line] as OrderLine;
  const unitsIn = (some: readonly OrderLine[] = [], takenAt?: Position): number =>
    some.reduce((sum, each) => sum + each.quantity * limitUsagePerUnit(market, subject, each, takenAt), 0);
  const requested = unitsIn(lines) + unitsIn(basket?.kept);
  if (maxPerOrder !== undefined && requested > maxPerOrder)
    return {
      reason: "max-quantity-exceeded",
      line,
      ...limitRefusalFields(market, subject, taken, requested, maxPerOrder),
    };
  if (maxPerCustomer === undefined) return undefined;
  if (customer === undefined) return { reason: "customer-required", line, id: taken.id, name: taken.name };
  const bought = unitsBought(market, subject.key, customer);
  if (bought === 0 && areLimitCountsFull(market))
    return { reason: "out-of-range", what: "the number of customers" };
  const counted =
    basket === undefined
      ? 0
      : unitsIn([...basket.kept, ...(basket.returned ?? basket.dropped)], basket.since);
  const available = Math.max(0, maxPerCustomer - Math.max(0, bought - counted));
  return requested > available
    ? { reason: "customer-limit", line, ...limitRefusalFields(market, subject, taken, requested, available) }
    : undefined;
}

/**
 * Builds the fields of a refusal for an exceeded purchase limit. If the limit belongs to a hidden component of an
 * ordered bundle, the refusal names the bundle and counts in bundles, so that buyers do not learn of the component.
 */
function limitRefusalFields(
  market: Market,
  subject: LimitSubject,
  line: OrderLine,
  requested: number,
  available: number,
) {
  const { item, product } = subject;
  if (item.id === line.id || !isHidden(item))
    return { id: item.id, name: item.name, requested, available, ...(product && { product }) };
  const weight = limitUsagePerUnit(market, subject, line);
  return {
    id: line.id,
    name: line.name,
    requested: Math.ceil(requested / weight),
    available: Math.floor(available / weight),
  };
}
