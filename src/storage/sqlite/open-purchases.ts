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
import type { DatabaseSync } from "node:sqlite";
import { firstIndexWhere } from "../../lib/binary-search.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { balanceOf, needOf } from "../../market/money/book/balance.ts";
import { bookOf, paymentDigestsOf } from "../../market/money/book/book.ts";
import { namedDigestsOf } from "../../market/money/book/movements.ts";
import { gatherPurchase, hasMoneyChanges, numbersOf } from "../../market/money/purchase.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { checkoutRow, type paymentFinder, uniteDescending } from "./indexes/payment-index.ts";
import { sharedPaymentFinder } from "./indexes/shared-payments.ts";
import { noStateFailure } from "./read-failures.ts";
import { prepare } from "./tables/statements.ts";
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

type Finders = ReturnType<typeof paymentFinder> & {
  /** Lists the order numbers between `after` and `before`, newest first. */
  ofReference(reference: string, after: number, before: number): Iterable<number>;
};

export function openPurchaseFinder(
  database: DatabaseSync,
  read: (number: number) => OrderState | undefined,
  { ofReference, ofLaterDigest, withMoneyChange, isRefused }: Finders,
) {
  const changesAfter = prepare<[OrderChange], OrderChange>(database, changedOrdersSql);
  /** Order numbers, ascending. While `loadStep` is still collecting them, they descend. */
  const candidates: number[] = [];
  /** The first orders of the purchases that have shared a payment. */
  const sharing = new Set<number>();
  /** The orders that have named each shared payment. Once one of them is erased, only this leads from it to the others. */
  const sharers = new Map<number, Set<number>>();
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
      if (hasMoneyChanges(state) || sharing.has(state.order.number)) add(state.order.number);
  }

  function ofPayment(
    digest: number,
    reference: string | undefined,
    after: number,
    before: number,
  ): Iterable<number> {
    if (reference !== undefined) return ofReference(reference, after, before);
    const known = [...(sharers.get(digest) ?? [])].filter((number) => number > after && number < before);
    return uniteDescending(
      ofLaterDigest(digest, after, before),
      known.sort((a, b) => b - a),
    );
  }

  const addSharer = (digest: number, number: number) =>
    sharers.getOrInsertComputed(digest, () => new Set()).add(number);

  const scanPayments = sharedPaymentFinder(database, read, ofPayment, isRefused, {
    onShared(digest, naming, first) {
      addSharer(digest, naming);
      sharing.add(first);
      add(first);
    },
    onNamed(digest) {
      const number = dropped.get(digest);
      if (number === undefined) return;
      addSharer(digest, number);
      addPurchase(number);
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

  function isShared(own: readonly number[], digest: number, reference: string | undefined): boolean {
    for (const number of ofPayment(digest, reference, -1, Number.MAX_SAFE_INTEGER)) {
      const other = own.includes(number) ? undefined : read(number);
      if (other?.order.side === "buy" && namedDigestsOf(other).includes(digest)) return true;
    }
    return isRefused(digest);
  }

  function isOpen(state: OrderState): boolean {
    const { number } = state.order;
    if (!hasMoneyChanges(state) && !sharing.has(number)) return false;
    const purchase = gatherPurchase(number, (each) => (each === number ? state : read(each)));
    const [book, own] = [bookOf(purchase), numbersOf(purchase.states)];
    if (needOf(balanceOf(book)) !== undefined || dropped.size >= droppedPaymentsMax) return true;
    const digests = paymentDigestsOf(book);
    if (
      digests.some((digest) => isShared(own, digest, book.references.get(digest))) &&
      bookOf({ ...purchase, isShared: true }).stop
    )
      return true;
    for (const digest of digests) dropped.set(digest, number);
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
        if (change.number !== checkoutRow) addPurchase(change.number);
        lastChange = change;
      }
      return changes.length < ordersPerStep;
    },
    /** Call it only once `scanStep` has returned true. */
    ofDigest: (digest: number, after: number, before: number) => ofPayment(digest, undefined, after, before),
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
