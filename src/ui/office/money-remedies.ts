/**
 * Works out the requests of the remedies that money-needs.ts offers. All requests of a remedy are planned before the
 * first is sent, because each one wakes the payout program, whose outcome changes the purchase.
 */
import { present, unreachable } from "../../lib/assert.ts";
import { sum } from "../../market/money/allocation/line-shares.ts";
import { formatDateTime } from "./days.ts";
import { noRefundsDue, type RemedyKind, standingRefunds, transferProblem } from "./money-needs.ts";
import { type Api, type Office, type Order, RequestRefusedError, type SendRequest } from "./office.ts";
import { netPayment } from "./refund-preview.ts";

type Purchase = Api["Purchase"];
type Payment = NonNullable<Purchase["payments"]>[number];

interface NewPayment {
  readonly kind: "record-payment";
  readonly paid: "provider" | "elsewhere";
  readonly reference?: string | undefined;
  /** What the buyer has paid now. The default is `proposedPayment`. */
  readonly amountMinor?: number | undefined;
}

/** A remedy, with what staff have entered in its dialog. */
export type RemedyChoice = { readonly note?: string | undefined } & (
  | NewPayment
  | { readonly kind: "chargeback"; readonly amountMinor: number }
  | { readonly kind: "pay-another-way" | "check-again" | "mark-refunded" | "remove-note" }
);

/** The purchase that staff see, with all its orders, oldest first. */
export interface ShownPurchase {
  readonly purchase: Purchase;
  readonly orders: readonly Order[];
}

export interface RemedyRequest {
  readonly method: "POST" | "PATCH";
  readonly path: string;
  readonly body: object;
}

/** A `refused` remedy cannot be recorded, so that staff must settle by hand. */
export type RemedyPlan<Request = RemedyRequest> =
  | { readonly kind: "refused"; readonly message: string }
  | {
      readonly kind: "requests";
      readonly requests: readonly Request[];
      /** To be shown after the last request. */
      readonly message: string;
    };

/** A request before it gets its precondition and its note. Without a `route`, it patches the order. */
interface Change {
  readonly order: number;
  readonly route?: "payment" | "refunds" | "refunds/correct" | "purchase/outcome";
  readonly body: object;
}

const refused = (message: string) => ({ kind: "refused", message }) as const;
const planned = (requests: readonly Change[], message: string) =>
  ({ kind: "requests", requests, message }) as const;

export const proposedPayment = ({ payments = [] }: Purchase): number =>
  sum(payments.map(({ unpaidMinor = 0 }) => unpaidMinor));

const openPayments = ({ payments = [] }: Purchase): readonly Payment[] =>
  payments.filter(({ unpaidMinor }) => unpaidMinor);

const paidSoFar = ({ paid, amountMinor }: Payment): number => (paid === "unpaid" ? 0 : amountMinor);

export const chargeOf = (order: Order): number =>
  order.exchange?.differenceMinor ?? order.grandTotalMinor ?? order.totalMinor;

/** Throws if staff have entered more than the market would record. */
export function checkPaymentAmount(amountMinor: number, maxMinor: number, money: Office["money"]): void {
  if (amountMinor > maxMinor)
    throw new Error(
      `At most ${money(maxMinor)} can be recorded, because payments cannot exceed what was charged. If the buyer did pay ${money(amountMinor)}, give ${money(amountMinor - maxMinor)} back, and record no refund for that.`,
    );
}

/**
 * Throws if a further payment is too high, and otherwise says what it is added to, if anything. It may exceed what is
 * open, because a buyer may pay the whole charge in spite of a refund.
 */
export function reviewPayment(
  amountMinor: number,
  { purchase, orders }: ShownPurchase,
  money: Office["money"],
): string | undefined {
  const open = openPayments(purchase);
  const newest = present(open.at(-1), "an open order");
  const order = present(
    orders.find(({ number }) => number === newest.order),
    "an order of the purchase",
  );
  const olderMinor = proposedPayment(purchase) - (newest.unpaidMinor ?? 0);
  checkPaymentAmount(amountMinor, olderMinor + chargeOf(order) - paidSoFar(newest), money);
  const earlierMinor = sum(open.map(paidSoFar));
  return earlierMinor > 0
    ? `This is added to the ${money(earlierMinor)} already recorded, which makes ${money(earlierMinor + amountMinor)}.`
    : undefined;
}

/** Spreads one payment over the open orders, oldest first. The newest gets all that remains. */
function planPayment({ paid, reference, amountMinor }: NewPayment, purchase: Purchase): RemedyPlan<Change> {
  const open = openPayments(purchase);
  const changes: Change[] = [];
  let restMinor = amountMinor ?? proposedPayment(purchase);
  for (const payment of open) {
    const { order, unpaidMinor = 0 } = payment;
    const partMinor = payment === open.at(-1) ? restMinor : Math.min(restMinor, unpaidMinor);
    if (partMinor === 0) break;
    restMinor -= partMinor;
    const earlierMinor = paidSoFar(payment);
    if (earlierMinor > 0 && (paid !== "elsewhere" || payment.paid !== "elsewhere"))
      return refused(
        `#${order} already has a payment, and a second can be added only if both are cash or bank transfers. Collect all that is open, then settle by hand.`,
      );
    // A payment without an amount covers the whole charge.
    const isWholeCharge = payment.paid === "unpaid" && partMinor === payment.amountMinor;
    const body = {
      paid,
      ...(paid === "provider" && { reference }),
      ...(!isWholeCharge && { amountMinor: earlierMinor + partMinor }),
    };
    // The newest order goes first: it alone can get too much, and an older order's new id would raise its revision.
    changes.unshift({ order, route: "payment", body });
  }
  return changes.length > 0
    ? planned(changes, "The payment is recorded.")
    : refused("Nothing was paid, so there is no payment to record.");
}

/** The refunds and negative differences that are left to the provider, newest first, as changes that mark them. */
function possibleMarks({
  purchase,
  orders,
}: ShownPurchase): readonly (Change & { readonly amountMinor: number })[] {
  const marks = orders.flatMap((shown) => {
    const order = shown.number;
    const differences = (purchase.payments ?? [])
      .filter((each) => each.order === order && each.amountMinor < 0 && each.paid !== "elsewhere")
      .map(
        ({ amountMinor }) =>
          ({ order, route: "payment", body: { paid: "elsewhere" }, amountMinor: -amountMinor }) as const,
      );
    const refunds = standingRefunds(shown)
      .filter(({ paidElsewhere }) => !paidElsewhere)
      .map(
        ({ refundId, refundMinor }) =>
          ({
            order,
            route: "refunds/correct",
            body: { refundId, paidElsewhere: true },
            amountMinor: refundMinor,
          }) as const,
      );
    return [...differences, ...refunds];
  });
  return marks.reverse();
}

/** Chooses whole refunds that add up to exactly the debt. Returns undefined if it finds none. */
function marksFor(debtMinor: number, shown: ShownPurchase): readonly Change[] | undefined {
  const possible = possibleMarks(shown);
  // A program repeats a refused transfer. The first of two marks would wake it, and it might pay the other refund.
  if (transferProblem(shown.purchase) === "refused") {
    const mark = possible.find(({ amountMinor }) => amountMinor === debtMinor);
    return mark && [mark];
  }
  // Newer refunds may have been paid after the transfer that failed.
  for (const start of possible.keys()) {
    const marks: Change[] = [];
    let restMinor = debtMinor;
    for (const mark of possible.slice(start)) {
      if (mark.amountMinor > restMinor) continue;
      marks.push(mark);
      restMinor -= mark.amountMinor;
    }
    if (restMinor === 0) return marks;
  }
  return undefined;
}

/** What a chargeback took beyond the debt becomes a further refund, so that the reports count it. */
function planChargeback(
  takenMinor: number,
  shown: ShownPurchase,
  money: Office["money"],
): RemedyPlan<Change> {
  const debtMinor = present(shown.purchase.balance?.amountMinor, "the shop's debt");
  const [marks, restMinor] = [marksFor(debtMinor, shown), takenMinor - debtMinor];
  if (restMinor < 0)
    return refused(
      `The chargeback paid only a part, which cannot be recorded. Settle by hand, then pay the other ${money(-restMinor)}.`,
    );
  const order = shown.orders.findLast(
    (each) => each.status === "filled" && netPayment(each) >= restMinor,
  )?.number;
  const message = "The chargeback is recorded. Pay nothing more.";
  if (restMinor === 0)
    return marks
      ? planned(marks, message)
      : refused("No whole refund matches this chargeback. Pay nothing, and settle by hand.");
  return marks && order !== undefined
    ? planned(
        [...marks, { order, route: "refunds", body: { refundMinor: restMinor, paidElsewhere: true } }],
        message,
      )
    : refused(
        `This chargeback does not fit the refunds and orders. If its amount is right, record the other ${money(restMinor)} as refunds that were paid elsewhere, and settle by hand.`,
      );
}

function planChanges(choice: RemedyChoice, shown: ShownPurchase, money: Office["money"]): RemedyPlan<Change> {
  const { purchase, orders } = shown;
  const order = present(purchase.orders[0], "the first order");
  switch (choice.kind) {
    case "record-payment":
      return planPayment(choice, purchase);
    case "chargeback":
      return planChargeback(choice.amountMinor, shown, money);
    case "pay-another-way": {
      const debtMinor = present(purchase.balance?.amountMinor, "the shop's debt");
      const [marks, debt] = [marksFor(debtMinor, shown), money(debtMinor)];
      // Staff pay last, because until the debt is recorded as paid, a program may pay it too.
      return marks
        ? planned(
            marks,
            `It is recorded. Now pay ${debt} for order #${purchase.orders.join(", #")} in cash or by bank transfer.`,
          )
        : refused(
            `No whole refund matches this debt, so none can be marked. Settle by hand, then pay ${debt}.`,
          );
    }
    case "check-again": {
      // The market ignores an unchanged payment unless it has a note.
      const { paid, reference } = present(purchase.payments?.[0], "the first payment");
      const body = { paid, ...(paid === "provider" && { reference }), note: "Check again" };
      return planned([{ order, route: "payment", body }], "The payout program will check this again.");
    }
    case "mark-refunded": {
      // A program that has run before may have left a key, which its next transfer must use.
      const { version, payout } = purchase;
      const body = { version, outcome: "settled", amountMinor: 0, transferKey: payout?.transferKey };
      return planned([{ order, route: "purchase/outcome", body }], "The refund is marked as made.");
    }
    case "remove-note": {
      const noted = orders.filter(({ payoutNote }) => payoutNote);
      return planned(
        noted.map(({ number }) => ({ order: number, body: { metadata: { payout: null } } })),
        "The note is removed.",
      );
    }
    default:
      return unreachable(choice);
  }
}

/** Plans a remedy that `adviceFor` has offered for this purchase. */
export function planRemedy(choice: RemedyChoice, shown: ShownPurchase, money: Office["money"]): RemedyPlan {
  const plan = planChanges(choice, shown, money);
  if (plan.kind === "refused") {
    const dueMinor = shown.purchase.balance?.providerRefundsMinor;
    if (dueMinor === undefined) return plan;
    if (dueMinor === 0) return refused(`${plan.message} ${noRefundsDue}.`);
    return refused(
      `${plan.message} No program pays after that, so also see to it that refunds at your provider total ${money(dueMinor)}.`,
    );
  }
  const requests = plan.requests.map(({ order, route, body }, index): RemedyRequest => {
    // An outcome's only precondition is the purchase's version, so the order's page must not add its own.
    if (route === "purchase/outcome")
      return { method: "POST", path: `orders/${order}/${route}`, body: { ...body, ifRevision: undefined } };
    const { revision = 0 } = present(
      shown.orders.find(({ number }) => number === order),
      "an order of the purchase",
    );
    const ifRevision = revision + plan.requests.slice(0, index).filter((each) => each.order === order).length;
    return {
      method: route ? "POST" : "PATCH",
      path: route ? `orders/${order}/${route}` : `orders/${order}`,
      // A market that shows no version knows no preconditions.
      body: {
        ...body,
        ...(choice.note && { note: choice.note }),
        ...(shown.purchase.version !== undefined && { ifRevision }),
      },
    };
  });
  return { ...plan, requests };
}

/** What staff must know before they confirm a remedy. */
export function remedyCaution(kind: RemedyKind, purchase: Purchase): string | undefined {
  if (kind === "check-again")
    return "The payout program compares the figures again, and may then pay what is due.";
  if (kind === "mark-refunded")
    return `This moves no money. Save it only once your provider shows that total for payment “${purchase.references.join("” and “")}”.`;
  const { payout } = purchase;
  // A refund in the dashboard changes nothing in the market, so it may not have woken the program.
  return (kind === "pay-another-way" || kind === "chargeback") && payout && transferProblem(purchase)
    ? `This was reported on ${formatDateTime(payout.at)}, so look at your provider first. If it was refunded since, use “Check again” instead. While a dispute is open, wait.`
    : undefined;
}

/**
 * Returns a function that sends the requests, unless the purchase has changed since it was shown. After a failure, call
 * that function again: it continues with the request that failed.
 */
export function remedySender(
  request: SendRequest,
  shown: Purchase,
  requests: readonly RemedyRequest[],
): () => Promise<void> {
  let [sent, mayHaveWritten] = [0, false];
  return async () => {
    // The remedy's own requests change the version, so from then on only their preconditions guard it.
    if (!mayHaveWritten) {
      const { data } = await request<Purchase>("GET", `orders/${shown.orders[0]}/purchase`);
      if (data.version !== shown.version)
        throw new RequestRefusedError({ reason: "purchase-changed", message: "" });
    }
    mayHaveWritten = true;
    for (const { method, path, body } of requests.slice(sent)) {
      await request(method, path, body);
      sent++;
    }
  };
}
