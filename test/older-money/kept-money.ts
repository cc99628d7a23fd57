/** States what an upgrade keeps of the money that an older release has shown. */
import assert from "node:assert/strict";

export interface ShownPurchase {
  readonly orders: readonly number[];
  readonly references: readonly string[];
  readonly balance: {
    readonly owedBy: string;
    readonly amountMinor?: number;
    readonly stop?: string;
    readonly unverified?: boolean;
    /** Only in 2.0: what the provider should have refunded in all, while that is unconfirmed. */
    readonly providerRefundsMinor?: number;
  };
  readonly movements?: readonly {
    readonly id: string;
    readonly method: string;
    readonly amountMinor: number;
  }[];
  readonly need?: { readonly reason: string };
  readonly payments: readonly {
    readonly paid: string;
    readonly amountMinor: number;
    readonly reference?: string;
  }[];
  /** Only in 2.0: the card refunds that a program or staff have confirmed. */
  readonly providerRefundedMinor?: number;
  readonly payout?: {
    readonly outcome: string;
    readonly current: boolean;
    readonly reason?: string;
    readonly transferKey?: string;
  };
}

export interface Money {
  readonly cashBook: readonly object[];
  readonly purchases: readonly ShownPurchase[];
}

async function read(url: string) {
  const response = await fetch(url);
  const text = await response.text();
  assert.equal(response.status, 200, `${url}: ${text}`);
  return JSON.parse(text);
}

/** Reads the whole cash book, and the purchases of these orders. */
export async function readMoney(url: string, orders: readonly number[]): Promise<Money> {
  const [cashBook, purchases]: [object[], ShownPurchase[]] = [[], []];
  for (let after = "0"; after !== undefined;) {
    const { data, next } = await read(`${url}/reports/cash-book?limit=1000&after=${after}`);
    cashBook.push(...data);
    after = next;
  }
  for (const order of orders) purchases.push((await read(`${url}/orders/${order}/purchase`)).data);
  return { cashBook, purchases };
}

/** It is positive if the buyer owes it. */
export const debtOf = ({ balance: { owedBy, amountMinor = 0 } }: ShownPurchase): number =>
  owedBy === "shop" ? -amountMinor : amountMinor;

/**
 * Asserts that today's purchase follows from what 2.0 has shown, and returns the case that applied. `confirmedMinor` is
 * what the provider had refunded by the last outcome. The figure of 2.0 counts only the outcome `settled`.
 */
export function assertKeepsDebt(
  older: ShownPurchase,
  today: ShownPurchase,
  confirmedMinor = older.providerRefundedMinor ?? 0,
): string {
  const { owedBy, providerRefundsMinor } = older.balance;
  const { stop, unverified } = today.balance;
  if (stop !== undefined || debtOf(today) !== 0) assert.ok(today.need, "it is listed");
  // 2.0 also listed a purchase for an outcome that later changes had overtaken.
  const isOvertaken = older.payout?.current === false && older.payout.outcome !== "settled";
  if (older.need && !isOvertaken && confirmedMinor === (older.providerRefundedMinor ?? 0))
    assert.ok(today.need, "it stays listed");
  if (older.payout?.reason === "transferring" || older.payout?.transferKey !== undefined) {
    // A purchase shows one stop. The other remains when the shared payment is corrected.
    assert.ok(stop === "unchecked" || stop === "shared", "a transfer may be under way");
    return "transfer under way";
  }
  if (owedBy === "unknown" && stop !== undefined && unverified) return "unknown balance";
  const isUnstated = older.payments.some(({ paid, amountMinor }) => paid === "unstated" && amountMinor > 0);
  if (owedBy === "unknown" && (providerRefundsMinor === undefined || isUnstated)) {
    const isAssumed = today.movements?.some(({ method }) => method === "assumed");
    assert.ok(isAssumed && debtOf(today) >= 0, "an unknown balance is stopped and unverified");
    return "assumed payment";
  }
  const unconfirmedMinor = providerRefundsMinor === undefined ? 0 : providerRefundsMinor - confirmedMinor;
  assert.equal(debtOf(today), debtOf(older) - unconfirmedMinor, "the debt");
  return unconfirmedMinor === 0 ? `owed by ${owedBy}` : "unconfirmed card refund";
}

export async function readOrderNumbers(url: string): Promise<readonly number[]> {
  const numbers: number[] = [];
  for (let before = ""; ;) {
    const { data, next } = await read(`${url}/orders?limit=1000${before}`);
    numbers.push(...data.map(({ number }: { number: number }) => number));
    if (next === undefined) return numbers;
    before = `&before=${next}`;
  }
}
