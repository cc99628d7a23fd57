/** Puts a purchase's balance and its need into words. Every amount here is one that the market has sent. */
import type { Api, Office } from "./office.ts";

type Purchase = Api["Purchase"];
type Reason = NonNullable<Purchase["need"]>["reason"];
type Money = Office["money"];
export type Movement = Purchase["movements"][number];

export const handLabels = {
  cash: "in cash",
  bank: "by bank transfer",
  chargeback: "by a chargeback",
} as const;

export const methodLabels: Readonly<Record<Movement["method"], string>> = {
  ...handLabels,
  provider: "through the payment provider",
  unspecified: "in cash or by bank transfer",
  "written-off": "settled by hand",
  assumed: "assumed",
};

/** The payment that stands in for a statement of how an order was paid. */
export const assumedPayment = ({ movements }: Purchase): Movement | undefined =>
  movements.find(({ method, takesBack, takenBackBy }) => method === "assumed" && !takesBack && !takenBackBy);

/** Says who owes whom how much. It is empty if the market has sent no balance. */
export function balanceSentence(balance: Purchase["balance"] | undefined, money: Money): string {
  if (balance === undefined) return "";
  const { owedBy, amountMinor = 0, stop, unverified, byProviderMinor, pendingMinor } = balance;
  const debts = {
    nobody: "Nothing is owed.",
    buyer: `The buyer owes ${money(amountMinor)}.`,
    shop: `You owe the buyer ${money(amountMinor)}.`,
  };
  return [
    debts[owedBy],
    !stop && byProviderMinor && `${money(byProviderMinor)} goes back through your provider.`,
    pendingMinor && `A refund of ${money(pendingMinor)} is under way.`,
    stop === "shared" && "Another order names the same payment, or a checkout has refused it.",
    unverified && "This is unverified, so pay nothing yet.",
  ]
    .filter(Boolean)
    .join(" ");
}

export type Remedy = "record" | "mark-refunded" | "try-again" | "looked" | "settle";
type Advice = readonly [sentence: string, ...remedies: Remedy[]];

const refundAdvice: Readonly<Record<"program" | "staff" | "unset", Advice>> = {
  program: ["Leave that to your payout program, which must record it here."],
  staff: [
    "Refund it there, unless your provider already shows it, and then mark it as refunded.",
    "mark-refunded",
  ],
  unset: [
    "Unless a payout program does that, or your provider already shows it, refund it there, and then mark it as refunded.",
    "mark-refunded",
  ],
};

/** What staff are to do about the purchase's need, if it has one, and the buttons for that. */
export function adviceFor(purchase: Purchase, money: Money): Advice | undefined {
  const {
    need,
    balance,
    cardRefunds = "unset",
    references,
    sharedWith,
    missingOrders,
    movements,
    payments,
  } = purchase;
  const isForgiven = movements.some(
    (row) => row.method === "written-off" && row.amountMinor > 0 && !row.takesBack && !row.takenBackBy,
  );
  const assumed = assumedPayment(purchase);
  const advice: Readonly<Record<Reason, Advice>> = {
    shortfall: [
      payments.some(({ unpaidMinor }) => unpaidMinor)
        ? "Record the money once you have it."
        : "More was paid back than the refunds say. If that was meant, record it with “Refund”, through your provider. Otherwise record the money once you have it back.",
      "record",
      "settle",
    ],
    "exceeds-payments": [
      `Record ${money(balance.byHandMinor ?? 0)} as going out in cash or by bank transfer, and then pay it.`,
      "record",
      "settle",
    ],
    unconfirmed: [...refundAdvice[cardRefunds], "settle"],
    transferring: ["Do not pay it yourself. If this lasts for days, check that your payout program runs."],
    failed: [
      "A refund has failed, so look at your provider: wait while a dispute is open, and record a lost one as a chargeback. If the buyer has no money yet, try again, or record it and pay it yourself.",
      "try-again",
      "record",
      "settle",
    ],
    overpaid: [
      "More came in than was owed, so take back a wrong entry, record the excess and pay it yourself, or confirm that you have looked, which releases a refund to the card.",
      "record",
      "looked",
      "settle",
    ],
    differs:
      isForgiven && balance.owedBy === "shop"
        ? ["This includes money that you never got, so take back the entry “Settled by hand”."]
        : [
            "Your provider has other amounts than were recorded, so compare the list of money with the provider, the till and the bank, and correct it.",
            "looked",
            "settle",
          ],
    "no-payment": assumed
      ? [`Say how order #${assumed.order} was paid.`, "record", "settle"]
      : [
          `The payment ${references.length > 0 ? `“${references.join("” or “")}” cannot be found` : "has lost its id"}, so look it up at your provider: correct a wrong id with “Take back”, and mark what was refunded there.`,
          "mark-refunded",
          "looked",
          "settle",
        ],
    shared: [
      sharedWith.length > 0
        ? "Take the payment back on the order to which it does not belong."
        : "Your website refunds a payment that its checkout has refused, so take that entry back.",
      "settle",
    ],
    unchecked: [
      missingOrders.length > 0
        ? `A restore has dropped order #${missingOrders[0]} of an exchange, so its credit shows as owed. Record any money that changed hands for it. If the buyer has or gets its goods, settle by hand. Otherwise pay the credit, and record that.`
        : "A restore, a replaced payment or an upgrade has left a doubt, so compare the list of money with your provider, the till and the bank, and record what it lacks.",
      "record",
      "looked",
      "settle",
    ],
  };
  return need && advice[need.reason];
}
