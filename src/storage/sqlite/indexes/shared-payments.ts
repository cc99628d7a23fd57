/**
 * Finds the purchases that name the same payment as another, or one that a checkout has refused. A stored index would slow every checkout down, so the
 * reader scans the references when it is first asked, and later only the new ones. A Bloom filter of their digests
 * tells which few references are worth a look-up. A purchase may be found although it was corrected, so the caller must check.
 * If the other order was erased before it was scanned, a purchase may be missed. It is still listed once it has a refund.
 */
import type { DatabaseSync } from "node:sqlite";
import { hash128 } from "../../../lib/hash128.ts";
import { namedDigestsOf } from "../../../market/money/book/movements.ts";
import { currentDigest, referenceDigest, referencesByDigest } from "../../../market/money/order-payment.ts";
import { sharersMax } from "../../../market/money/purchase.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { prepareArrays } from "../tables/statements.ts";
import { KeyBloomFilter } from "./key-filter.ts";
import { checkoutRow } from "./payment-index.ts";

const rowsPerStep = 256;

interface PaymentListener {
  /** Gets each order that names a shared payment, with the first order of its purchase. */
  onShared(digest: number, naming: number, first: number): void;
  /** Gets the digest of every reference that is scanned. */
  onNamed(digest: number): void;
}

/** Returns a function that scans some more references, and returns true if none is left. */
export function sharedPaymentFinder(
  database: DatabaseSync,
  read: (number: number) => OrderState | undefined,
  ofPayment: (
    digest: number,
    reference: string | undefined,
    after: number,
    before: number,
  ) => Iterable<number>,
  isRefused: (digest: number) => boolean,
  { onShared, onNamed }: PaymentListener,
): () => boolean {
  const nextEvents = prepareArrays<number[], [position: number, number: number, digest: number | null]>(
    database,
    "SELECT position, number, digest FROM payment_events WHERE (position, number) > (+?, +?) " +
      `ORDER BY position, number LIMIT ${rowsPerStep}`,
  );
  const nextOrders = prepareArrays<number[], [number: number, reference: string | null]>(
    database,
    `SELECT number, reference FROM orders WHERE number > +? ORDER BY number LIMIT ${rowsPerStep}`,
  );
  const [seen, digestBytes] = [new KeyBloomFilter(), Buffer.alloc(8)];
  let [lastEvent, lastOrder] = [[-1, -1], -1];

  const parentOf = ({ order }: OrderState) => order.details?.exchange && read(order.details.exchange.of);

  function firstOf(state: OrderState): number {
    const parent = parentOf(state);
    return parent === undefined ? state.order.number : firstOf(parent);
  }

  /** Reads an order if it names this payment, and has not merely inherited it. */
  function readNaming(number: number, digest: number): OrderState | undefined {
    const state = read(number);
    if (state?.order.side !== "buy" || !namedDigestsOf(state).includes(digest)) return undefined;
    const parent = parentOf(state);
    return parent && currentDigest(parent) === digest ? undefined : state;
  }

  function examine(number: number, digest: number): void {
    onNamed(digest);
    digestBytes.writeDoubleLE(digest);
    const key = hash128(digestBytes);
    const state = seen.mayHave(key) && number !== checkoutRow ? readNaming(number, digest) : undefined;
    seen.add(key);
    if (state === undefined) return;
    if (isRefused(digest)) onShared(digest, number, firstOf(state));
    const reference = referencesByDigest([state]).get(digest);
    const find = (after: number, before: number): Iterable<number> =>
      ofPayment(digest, reference, after, before);
    // Every other order is examined in its turn, except the first that was scanned. So older orders come first.
    let left = sharersMax;
    for (const others of [find(-1, number), find(number, Number.MAX_SAFE_INTEGER)])
      for (const candidate of others) {
        const other = readNaming(candidate, digest);
        if (other === undefined || firstOf(other) === firstOf(state)) continue;
        for (const each of [state, other]) onShared(digest, each.order.number, firstOf(each));
        if (--left === 0) return;
      }
  }

  return () => {
    // Payment events come first. An erased order has only a digest there, by which no placed order can be looked up.
    // Once that digest is in the filter, an order that still has the reference's text finds both.
    const events = nextEvents.all(...lastEvent);
    for (const [position, number, digest] of events) {
      if (digest !== null) examine(number, digest);
      lastEvent = [position, number];
    }
    if (events.length === rowsPerStep) return false;
    const orders = nextOrders.all(lastOrder);
    for (const [number, reference] of orders) {
      if (reference !== null) examine(number, referenceDigest(reference));
      lastOrder = number;
    }
    return orders.length < rowsPerStep;
  };
}
