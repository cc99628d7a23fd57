/**
 * Calls `payOut` for every purchase that needs it (docs/build/payouts.md). The change feed wakes the program. At
 * intervals, it also goes through the unsettled purchases, and asks the provider what has changed there.
 *
 * The law: a purchase whose payout throws stops no other, and is never forgotten. It is tried again at intervals, and
 * the stored position stays before its change, so that a restart finds it too.
 */
import { ClientFailure } from "./failure.ts";
import type { RunPayoutsOptions } from "./options.ts";
import type { Purchase, PurchaseResult } from "./order-types.ts";
import { checkProvider, isPayable } from "./pay-out.ts";
import type { PaymentProvider, Payout } from "./payout-types.ts";
import * as reply from "./replies.ts";
import type { Requester } from "./requester.ts";
import { allRows, changeWaitSeconds, pageMax } from "./results.ts";
import type { Change } from "./types.ts";

interface Market {
  eachOrder(filter: { readonly reference: string }): AsyncIterable<{ readonly number: number }>;
  purchase(order: number): Promise<PurchaseResult>;
  eachPurchaseInNeed(): AsyncIterable<Purchase>;
  payOut(order: number, provider: PaymentProvider): Promise<Payout>;
}

/** Few enough for a provider's rate limit, since each purchase sends one request at a time. */
const purchasesAtOnceMax = 4;

/** The pause doubles from this up to `retryMs`. It starts short, because a conflict with another program ends soon. */
const firstRetryMs = 1_000;

const namedOrdersMax = 10;

/** The order whose money a change concerns. */
function orderOf(change: Change): number | undefined {
  if (change.kind === "order-placed") return change.order.exchange && change.order.number;
  if (change.kind === "order-cancelled") return change.order.number;
  if (change.kind === "units-returned") return change.returned.number;
  if (change.kind === "order-refunded") return change.refund.number;
  if (change.kind === "refund-reversed") return change.reversal.number;
  if (change.kind === "money-moved") return change.moved.number;
  if (change.kind === "payment-changed") return change.payment.number;
  if (change.kind === "book-changed") return change.book.number;
  return change.kind === "change-carried" ? change.original.number : undefined;
}

const isPending = ({ balance }: Purchase): boolean => (balance.pendingMinor ?? 0) > 0;
const isStopped = ({ balance }: Purchase): boolean => balance.stop !== undefined;
const firstOrders = (purchases: readonly Purchase[]): number[] =>
  purchases.flatMap(({ orders }) => orders.slice(0, 1));

const logError = (error: unknown, order?: number): void =>
  console.error(
    `${order === undefined ? "Payouts" : `The payout of order ${order}`} will be tried again: ${error}`,
  );

const hasStatus = (error: unknown, status: number): error is ClientFailure =>
  error instanceof ClientFailure && error.status === status;

export async function runPayouts(
  api: Requester,
  market: Market,
  provider: PaymentProvider,
  { position, start, retryMs = 60_000, signal, onPayout, onError = logError }: RunPayoutsOptions,
): Promise<never> {
  checkProvider(provider);
  const stored = await position.read();
  let after = stored || `${start ?? 0}`;
  let [retryAtMs, pauseMs, hasSwept] = [0, retryMs, false];
  /** The orders to look at even if nothing is owed, oldest first, each with the position from which it was found. */
  const waiting = new Map<number, string>();
  /** The provider names a change only once, so its payment stays here until the market has named its orders. */
  const changedPayments = new Set<string>();

  function retryAfter(ms: number): void {
    pauseMs = Math.min(ms, retryMs);
    retryAtMs = performance.now() + pauseMs;
  }

  function needsPayout(order: number, purchase: Purchase): boolean {
    if (isPending(purchase)) return true;
    if (isPayable(purchase)) return purchase.version > (start ?? 0);
    return waiting.has(order) || isStopped(purchase) || purchase.balance.owedBy !== "nobody";
  }

  /** `begun` has the orders of the purchases that this batch has begun to pay. */
  async function pay(order: number, begun: Set<number>): Promise<void> {
    api.sender.checkOpen(signal);
    try {
      const found = await market.purchase(order);
      if (found.kind === "found" && needsPayout(order, found.purchase)) {
        const { orders } = found.purchase;
        const isBegun = orders.some((each) => begun.has(each));
        for (const each of orders) begun.add(each);
        if (!isBegun) await market.payOut(order, provider).then((payout) => onPayout?.(order, payout));
      }
      waiting.delete(order);
    } catch (error) {
      api.sender.checkOpen(signal);
      // A key that lacks a scope would fail for every purchase.
      if (hasStatus(error, 403)) throw error;
      // Further failures keep the pause, so that a provider's outage does not multiply the requests.
      if (waiting.size === 0) retryAfter(firstRetryMs);
      if (!waiting.has(order)) waiting.set(order, after);
      onError(error, order);
    }
  }

  /** Batches never overlap, even after an error, so no purchase is paid twice at once. */
  async function payBatch(orders: readonly number[]): Promise<void> {
    const [queue, begun] = [new Set(orders).values(), new Set<number>()];
    const workers = Array.from({ length: purchasesAtOnceMax }, async () => {
      for (const order of queue) await pay(order, begun);
    });
    await Promise.allSettled(workers);
    await Promise.all(workers);
  }

  async function findChangedOrders(): Promise<void> {
    for (const id of (await provider.changedPayments?.()) ?? []) changedPayments.add(id);
    for (const reference of changedPayments) {
      for await (const { number } of market.eachOrder({ reference }))
        if (!waiting.has(number)) waiting.set(number, after);
      changedPayments.delete(reference);
    }
  }

  async function sweep(): Promise<void> {
    const isRetry = waiting.size > 0;
    try {
      await findChangedOrders().catch(recover);
      // Only a person ends a stop, so one copy is enough to show them what the provider has.
      const due = (await allRows(market.eachPurchaseInNeed())).filter(
        (one) =>
          isPending(one) || isPayable(one) || (!hasSwept && isStopped(one) && one.references.length > 0),
      );
      await payBatch([...firstOrders(due).reverse(), ...waiting.keys()]);
      hasSwept = true;
    } finally {
      if (waiting.size === 0) retryAfter(retryMs);
      else retryAfter(isRetry ? 2 * pauseMs : firstRetryMs);
    }
  }

  async function payNextPage(): Promise<void> {
    const secondsLeft = Math.ceil((retryAtMs - performance.now()) / 1_000);
    const wait = Math.max(0, Math.min(changeWaitSeconds, secondsLeft));
    const { changes, next } = reply.changes(
      await api.readCurrent("/changes", { after, limit: pageMax, wait }, { delayMs: 1_000 * wait, signal }),
    );
    // A failed payout has its own claim in the feed, which must not cut its pause short.
    const news = changes.filter((one) => one.kind !== "book-changed" || !waiting.has(one.book.number));
    await payBatch(news.flatMap((change) => orderOf(change) ?? []));
    after = next;
  }

  async function recover(error: unknown): Promise<undefined> {
    api.sender.checkOpen(signal);
    // An invalid position and a lacking scope are permanent. A 401 is not: a restore suspends keys until they are resumed.
    if (hasStatus(error, 400) || hasStatus(error, 403)) throw error;
    onError(error);
    if (hasStatus(error, 410) && error.next !== undefined) {
      [after, retryAtMs, hasSwept] = [error.next, 0, false];
      for (const order of waiting.keys()) waiting.set(order, after);
    } else await api.sender.pauseAfterInterruption(signal);
  }

  // Before a shop had a program, staff may have paid refunds in another way without recording that.
  let listed: readonly Purchase[] | undefined = stored || start !== undefined ? [] : undefined;
  while (listed === undefined) listed = await allRows(market.eachPurchaseInNeed()).catch(recover);
  const older = firstOrders(listed.filter(isPayable)).slice(0, namedOrdersMax);
  if (older.length > 0)
    throw new Error(
      `This first run would pay older refunds, including those of order ${older.join(", ")}. Look through Unsettled in the back office, and correct each refund that was paid in another way. Then give runPayouts the option "start: 0".`,
    );

  for (;;) {
    if (performance.now() >= retryAtMs) await sweep().catch(recover);
    await payNextPage().catch(recover);
    const [oldest = after] = waiting.values();
    await position.write(oldest);
  }
}
