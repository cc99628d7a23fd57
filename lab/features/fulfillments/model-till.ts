/**
 * The shop's own book of one order's refunds. It records what staff asked for, and the amounts that the market chose.
 * It allocates nothing: model-refund-laws.ts judges the market's choices.
 */
import { assert } from "../../../src/lib/assert.ts";
import {
  type Basket,
  type Breakdown,
  type Correction,
  type PaymentMark,
  type RefundTarget,
  type ReplyData,
  sum,
} from "./model-actions.ts";
import { basketGrandTotal } from "./model-cash.ts";

export interface Refund {
  readonly id: number;
  readonly amountMinor: number;
  readonly mark: PaymentMark;
  /** The part that staff chose. A refund for returned or cancelled units has none. */
  readonly target?: RefundTarget | undefined;
  /** For a return whose amount the market chose: the returned lines. */
  readonly lines?: readonly number[] | undefined;
  /** `credited` is the credit of an exchange. */
  state: "paid" | "credited" | "corrected";
  /** Whether units were returned or cancelled after this refund, or after the one that it corrects. */
  precedesReturn?: boolean | undefined;
  /** The breakdown that the market showed first. */
  breakdown?: Breakdown | undefined;
}

/** A refund or reversal in the feed, with the amount that a reader pays if it does not know `paidElsewhere`. */
export type Payout = readonly [refundId: number | undefined, amountMinor: number];

export const isPaidElsewhere = ({ mark }: Refund): boolean => mark.paidElsewhere === true;

export class Till {
  readonly refunds: Refund[] = [];
  /** What the feed must have for this order. */
  readonly payouts: Payout[] = [];
  /** The order as the market last showed it. An exchange outdates it, and answers with the new order instead. */
  shown: ReplyData | undefined;
  /** Whether staff have chosen the amount for returned or cancelled units, as with a restocking fee. */
  hasChosenAmount = false;
  /** The refunds that the reply to the last correction advised to allocate anew. */
  misallocated: readonly number[] = [];
  readonly #paidMinor: number;

  constructor(basket: Basket) {
    this.#paidMinor = basketGrandTotal(basket);
  }

  get standingRefunds(): readonly Refund[] {
    return this.refunds.filter(({ state }) => state === "paid" || state === "credited");
  }

  get balanceMinor(): number {
    return this.#paidMinor - sum(this.standingRefunds.map(({ amountMinor }) => amountMinor));
  }

  /** The standing refunds that the payment provider is to make. */
  get providerRefundsMinor(): number {
    const due = this.refunds.filter((refund) => refund.state === "paid" && !isPaidElsewhere(refund));
    return sum(due.map(({ amountMinor }) => amountMinor));
  }

  refund(details: Omit<Refund, "id">, isInFeed = true): void {
    const refund = { ...details, id: this.refunds.length + 1 };
    this.refunds.push(refund);
    if (isInFeed) this.payouts.push([refund.id, isPaidElsewhere(refund) ? 0 : refund.amountMinor]);
    this.shown = undefined;
  }

  refundUnits(details: Omit<Refund, "id">): void {
    for (const earlier of this.refunds) earlier.precedesReturn = true;
    this.refund(details);
  }

  cancel(mark: PaymentMark): void {
    this.refundUnits({ amountMinor: this.balanceMinor, mark, state: "paid" });
  }

  canCorrect(old: Refund, { refundMinor = 0 }: Correction): boolean {
    return old.state === "paid" && refundMinor <= this.balanceMinor + old.amountMinor;
  }

  /** `reply` tells how much the correction has freed. */
  correct(old: Refund, correction: Correction, reply: ReplyData): void {
    const {
      refundMinor: amountMinor = old.amountMinor,
      paidElsewhere = isPaidElsewhere(old),
      target = old.target,
      freedPaidElsewhere = false,
      reallocate = false,
    } = correction;
    const isSame =
      amountMinor === old.amountMinor && target?.of === old.target?.of && target?.line === old.target?.line;
    this.payouts.push([old.id, isPaidElsewhere(old) ? 0 : 0 - old.amountMinor]);
    old.state = "corrected";
    this.hasChosenAmount ||= target === undefined && !isSame;
    const kept = isSame ? old : { precedesReturn: old.precedesReturn };
    // Without a breakdown, the replacement is judged as a new refund, which must take from its own part first.
    const anew = reallocate && { breakdown: undefined };
    this.misallocated = reply.misallocated?.map(({ refundId }) => refundId) ?? [];
    this.refund(
      { ...kept, ...anew, amountMinor, target, mark: { paidElsewhere }, state: "paid" },
      amountMinor > 0,
    );
    const freed = reply.refunds?.find(({ freedBy }) => freedBy === this.refunds.length);
    if (freed === undefined) return;
    assert(
      (!isSame || reallocate) && freed.refundMinor <= old.amountMinor && old.precedesReturn === true,
      `correcting refund ${old.id} of order ${reply.number} has freed ${freed.refundMinor}, which no return had lacked`,
    );
    this.refund({
      amountMinor: freed.refundMinor,
      mark: { paidElsewhere: freedPaidElsewhere },
      state: "paid",
    });
  }
}
