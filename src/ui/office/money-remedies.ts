/** The words for money's methods, and the requests of the remedies in money-needs.ts that move no money. */
import { present } from "../../lib/assert.ts";
import type { Api, Order } from "./office.ts";

type Purchase = Api["Purchase"];

export const methodLabels = {
  cash: "in cash",
  bank: "by bank transfer",
  chargeback: "by a chargeback",
} as const;
export type Method = keyof typeof methodLabels;

/** Follows the right method in the text of a correction. */
export const insteadOfText = (formerMethod: string | undefined): string =>
  formerMethod ? ` instead of ${methodLabels[formerMethod as Method] ?? "without a method"}` : "";

export const chargeOf = (order: Order): number =>
  order.exchange?.differenceMinor ?? order.grandTotalMinor ?? order.totalMinor;

/** The outcome for a provider that holds this much less than it should. Below 0, the shop owes what it cannot refund. */
const outcomeOf = (shortfallMinor: number): object =>
  shortfallMinor < 0
    ? { outcome: "refused", reason: "exceeds-payments", amountMinor: -shortfallMinor }
    : { outcome: shortfallMinor > 0 ? "shortfall" : "settled", amountMinor: shortfallMinor };

type PlainRequest = Readonly<{ method: string; path: string; body: object; message: string }>;

/** The remedies that move no money. `lackingMinor` is what the provider holds less than staff were told to check. */
export const plainRemedies = {
  "check-again": ({ payments = [] }: Purchase, number: number): PlainRequest => ({
    method: "POST",
    path: `orders/${number}/payment`,
    // The market ignores an unchanged payment unless it has a note.
    body: {
      paid: "provider",
      reference: present(
        payments.find(({ order }) => order === number),
        "the order's payment",
      ).reference,
      note: "Check again",
    },
    message: "The payout program will check this again.",
  }),
  "mark-refunded": (
    { version, payout, providerBalanceMinor = 0 }: Purchase,
    number: number,
    lackingMinor = 0,
  ): PlainRequest => ({
    method: "POST",
    path: `orders/${number}/purchase/outcome`,
    body: {
      // An outcome's only precondition is the purchase's version, so the order's page must not add its own.
      ifRevision: undefined,
      version,
      ...outcomeOf(lackingMinor + Math.min(0, providerBalanceMinor)),
      // A program that has run before may have left a key, which its next transfer must use.
      transferKey: payout?.transferKey,
    },
    message: "The refunds are marked as made.",
  }),
  "remove-note": (_: Purchase, number: number): PlainRequest => ({
    method: "PATCH",
    path: `orders/${number}`,
    body: { metadata: { payout: null } },
    message: "The note is removed.",
  }),
};
