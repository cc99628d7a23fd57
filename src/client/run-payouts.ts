/**
 * Follows the change feed, and calls `payOut` for every purchase whose money has changed (docs/build/payouts.md).
 *
 * The law: a purchase whose payout throws delays no other, and is never forgotten. It is tried again at intervals, and
 * the stored position stays before its change, so that a restart finds it too.
 */
import { ClientFailure } from "./failure.ts";
import type { RunPayoutsOptions } from "./options.ts";
import type { Purchase, PurchaseFilter, PurchaseResult, PurchasesPage } from "./order-types.ts";
import type { Payout } from "./pay-out.ts";
import * as reply from "./replies.ts";
import type { Requester } from "./requester.ts";
import { changeWaitSeconds, eachRow, pageMax } from "./results.ts";
import type { Change, OrdersPage } from "./types.ts";

/** The calls of the client that the loop needs. */
interface Market {
  orders(filter: { readonly limit: number }): Promise<OrdersPage>;
  purchase(number: number): Promise<PurchaseResult>;
  purchasesInNeed(filter: PurchaseFilter): Promise<PurchasesPage>;
}

/**
 * The pause doubles from this up to `retryMs`. It starts short, because a payout also throws when another program is
 * paying the same purchase, and that ends within moments.
 */
const firstRetryMs = 1_000;

/** The order whose money a change concerns. A refund of 0 follows each changed payment and movement, so they need no case. */
function orderToCompare(change: Change): number | undefined {
  switch (change.kind) {
    case "order-placed":
      return change.order.exchange && change.order.number;
    case "order-cancelled":
      return change.order.number;
    case "units-returned":
      return change.returned.exchangedFor ?? change.returned.number;
    case "order-refunded":
      return change.refund.number;
    case "refund-reversed":
      return change.reversal.number;
    case "change-carried":
      return change.original.fulfillment ? undefined : change.original.number;
    default:
      // Any other change, such as a new address, must not pay refunds from before `start`.
      return undefined;
  }
}

const listedPurchases = (market: Market): AsyncIterable<Purchase> =>
  eachRow<"purchases", Purchase>("purchases", (before) => market.purchasesInNeed(before ? { before } : {}));

const namedOrdersMax = 10;

/** Names some orders with a payment whose refunds nobody has confirmed. */
async function ordersWithOpenRefunds(market: Market): Promise<readonly number[]> {
  const found: number[] = [];
  for await (const { orders, references, payableMinor = 0, confirmedMinor = 0 } of listedPurchases(market)) {
    if (references.length > 0 && payableMinor > confirmedMinor) found.push(...orders.slice(0, 1));
    if (found.length === namedOrdersMax) break;
  }
  return found;
}

/** Yields the orders of each purchase for which some program has claimed a transfer, and not reported its end. */
async function* unfinishedTransfers(market: Market): AsyncGenerator<readonly number[]> {
  // A market whose purchases have no version records no claims, and would answer the list with 503 until the deadline.
  const [newest] = (await market.orders({ limit: 1 })).orders;
  const found = newest && (await market.purchase(newest.number));
  if (found?.kind !== "found" || found.purchase.version === undefined) return;
  // No program can finish a transfer whose references were erased.
  for await (const { orders, payout, unreferencedOrders } of listedPurchases(market))
    if (payout?.reason === "transferring" && unreferencedOrders.length === 0) yield orders;
}

const logError = (error: unknown, order?: number): void =>
  console.error(
    `${order === undefined ? "Payouts" : `The payout of order ${order}`} will be tried again: ${error}`,
  );

const hasStatus = (error: unknown, status: number): error is ClientFailure =>
  error instanceof ClientFailure && error.status === status;

export async function runPayouts(
  api: Requester,
  market: Market,
  payOut: (order: number) => Promise<Payout>,
  { position, start, retryMs = 60_000, signal, onPayout, onError = logError }: RunPayoutsOptions,
): Promise<never> {
  const stored = await position.read();
  let after = stored || `${start ?? 0}`;
  let [retryAtMs, pauseMs] = [0, retryMs];
  /** The orders whose payout threw, oldest first, each with the position from which it was found. One entry per order. */
  const waiting = new Map<number, string>();

  function retryAfter(ms: number): void {
    pauseMs = Math.min(ms, retryMs);
    retryAtMs = performance.now() + pauseMs;
  }

  async function pay(order: number): Promise<void> {
    api.sender.checkOpen(signal);
    try {
      const payout = await payOut(order);
      await onPayout?.(order, payout);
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

  async function retry(): Promise<void> {
    const retried = new Set(waiting.keys());
    try {
      for (const order of retried) await pay(order);
      for await (const orders of unfinishedTransfers(market))
        if (orders[0] !== undefined && !orders.some((order) => retried.has(order))) await pay(orders[0]);
    } finally {
      if (waiting.size === 0) retryAfter(retryMs);
      else retryAfter(retried.size > 0 ? 2 * pauseMs : firstRetryMs);
    }
  }

  async function payNextPage(): Promise<void> {
    const secondsLeft = Math.ceil((retryAtMs - performance.now()) / 1_000);
    const wait = Math.max(0, Math.min(changeWaitSeconds, secondsLeft));
    const { changes, next } = reply.changes(
      await api.readCurrent("/changes", { after, limit: pageMax, wait }, { delayMs: 1_000 * wait, signal }),
    );
    for (const order of new Set(changes.flatMap((change) => orderToCompare(change) ?? []))) await pay(order);
    after = next;
  }

  async function recover(error: unknown): Promise<undefined> {
    if (hasStatus(error, 410) && error.next !== undefined) {
      onError(error);
      // A restore also drops the claims and outcomes of refunds that it keeps, so all purchases are compared again.
      after = `${Math.min(start ?? 0, Number(error.next))}`;
      waiting.clear();
      return;
    }
    api.sender.checkOpen(signal);
    // An invalid position and a lacking scope are permanent. A 401 is not: a restore suspends keys until they are resumed.
    if (hasStatus(error, 400) || hasStatus(error, 403)) throw error;
    onError(error);
    await api.sender.pauseAfterInterruption(signal);
  }

  // Before a shop had a program, staff may have paid refunds in another way without recording that.
  let older: readonly number[] | undefined = stored || start !== undefined ? [] : undefined;
  while (older === undefined) older = await ordersWithOpenRefunds(market).catch(recover);
  if (older.length > 0)
    throw new Error(
      `This first run would pay older refunds, including those of order ${older.join(", ")}. Look through Unsettled in the back office, and correct each refund that was paid in another way. Then give runPayouts the option "start: 0".`,
    );

  for (;;) {
    if (performance.now() >= retryAtMs) await retry().catch(recover);
    await payNextPage().catch(recover);
    const [oldest = after] = waiting.values();
    await position.write(oldest);
  }
}
