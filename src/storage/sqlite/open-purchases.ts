/**
 * Finds the orders whose purchases may need staff, without reading every order that ever had a refund.
 *
 * The reader keeps a set of *candidates*. At first these are all orders whose money has changed. A query reviews each
 * candidate that it passes, and drops it if its purchase needs nobody. Such a purchase can need staff again only when
 * one of its orders changes, or when another order names one of its payments. Both make it a candidate again.
 *
 * The set is not stored, because each release may judge a purchase differently. So after a start, the list thread
 * reviews all old refunds once, in the background (list-reader.ts).
 */
import type Database from "better-sqlite3";
import { needsStaff, purchaseForApi } from "../../app/purchase-needs.ts";
import { firstIndexWhere } from "../../lib/binary-search.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { currentDigest, referenceDigest } from "../../market/money/order-payment.ts";
import {
  formerReferencesOf,
  gatherPurchase,
  isUnsettled,
  numbersOf,
  referencesOf,
} from "../../market/money/purchase.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { sharedPaymentFinder } from "./indexes/shared-payments.ts";
import { noStateFailure } from "./read-failures.ts";
import { readState, readUnfinishedCopyHash } from "./tables/tables.ts";

const ordersPerStep = 64;
/** Once this many payments of dropped purchases are remembered, in about 20 MB, further purchases stay candidates. */
const droppedPaymentsMax = 500_000;

const changedOrdersSql = `${["cancellations", "returns", "order_events", "payment_events"]
  .map((table) => `SELECT position, number FROM ${table} WHERE (position, number) > (+$position, +$number)`)
  .join(" UNION ")} ORDER BY position, number LIMIT ${ordersPerStep}`;

interface OrderChange {
  readonly position: number;
  readonly number: number;
}

/** `ofReference` and `withMoneyChange` list the order numbers between `after` and `before`, newest first. */
export function openPurchaseFinder(
  database: Database.Database,
  read: (number: number) => OrderState | undefined,
  ofReference: (reference: string, after: number, before: number) => Iterable<number>,
  withMoneyChange: (after: number, before: number) => Iterable<number>,
) {
  const changesAfter = database.prepare<OrderChange, OrderChange>(changedOrdersSql);
  /** Order numbers, ascending. While `loadStep` is still collecting them, they descend. */
  const candidates: number[] = [];
  /** The first orders of the purchases that have shared a payment. */
  const sharing = new Set<number>();
  /** A dropped order for each digest of its purchase's payments. */
  const dropped = new Map<number, number>();
  let lastChange: OrderChange | undefined;
  let isLoaded = false;

  const placeOf = (number: number): number =>
    firstIndexWhere(0, candidates.length, (i) => (candidates[i] ?? 0) >= number);

  function add(number: number): void {
    const place = placeOf(number);
    if (candidates[place] !== number) candidates.splice(place, 0, number);
  }

  function addPurchase(number: number): void {
    for (const state of gatherPurchase(number as OrderNumber, read).states)
      if (isUnsettled(state) || sharing.has(state.order.number)) add(state.order.number);
  }

  const scanPayments = sharedPaymentFinder(database, read, ofReference, {
    onShared(number) {
      sharing.add(number);
      add(number);
    },
    onNamed(digest) {
      const number = dropped.get(digest);
      if (number !== undefined) addPurchase(number);
      dropped.delete(digest);
    },
  });

  function loadStep(): void {
    let left = ordersPerStep;
    for (const number of withMoneyChange(-1, candidates.at(-1) ?? Number.MAX_SAFE_INTEGER)) {
      candidates.push(number);
      if (--left === 0) return;
    }
    candidates.reverse();
    isLoaded = true;
  }

  function findSharer(states: readonly OrderState[]): readonly number[] {
    const own: readonly number[] = numbersOf(states);
    for (const reference of referencesOf(states))
      for (const number of ofReference(reference, -1, Number.MAX_SAFE_INTEGER)) {
        const other = own.includes(number) ? undefined : read(number);
        if (other?.order.side === "buy" && currentDigest(other) === referenceDigest(reference))
          return [number];
      }
    return [];
  }

  function isOpen(state: OrderState): boolean {
    const { number } = state.order;
    if (!isUnsettled(state) && !sharing.has(number)) return false;
    const purchase = gatherPurchase(number, (each) => (each === number ? state : read(each)));
    const sharers = findSharer(purchase.states);
    // Whether former payments are blocked depends on other purchases, so both cases count.
    const former = formerReferencesOf(purchase.states).map(referenceDigest);
    const isNeeded = (blockedPayments: readonly number[]): boolean =>
      needsStaff(purchaseForApi({ ...purchase, blockedPayments }, sharers, undefined));
    if (isNeeded([]) || (former.length > 0 && isNeeded(former))) return true;
    if (dropped.size >= droppedPaymentsMax) return true;
    for (const reference of referencesOf(purchase.states)) dropped.set(referenceDigest(reference), number);
    return false;
  }

  return {
    /** Finds some more candidates, and returns true if none is missing. Throws while the rows are unverified. */
    scanStep(): boolean {
      if (readUnfinishedCopyHash(database) !== undefined) throw noStateFailure(true);
      lastChange ??= { position: readState(database)?.position ?? 0, number: Number.MAX_SAFE_INTEGER };
      if (!isLoaded) loadStep();
      if (!isLoaded || !scanPayments()) return false;
      const changes = changesAfter.all(lastChange);
      for (const change of changes) {
        addPurchase(change.number);
        lastChange = change;
      }
      return changes.length < ordersPerStep;
    },
    *between(after: number, before: number): Iterable<number> {
      const below = (bound: number): number => candidates[placeOf(bound) - 1] ?? after;
      for (let number = below(before); number > after; number = below(number)) yield number;
    },
    /** Returns whether the order stays a candidate. */
    review(state: OrderState): boolean {
      if (isOpen(state)) return true;
      const place = placeOf(state.order.number);
      if (candidates[place] === state.order.number) candidates.splice(place, 1);
      return false;
    },
  };
}
