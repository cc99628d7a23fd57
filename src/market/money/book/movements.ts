/**
 * Lists the movements of money that one order's records hold. A short form, such as a refund with `paidElsewhere`, is not
 * stored as a movement. Its id therefore comes from the order's number, which a restore keeps.
 */

import type { BookChange, MovementRow } from "../../tables/book-change.ts";
import { eventsOfKind, type OrderEvent } from "../../tables/order-events.ts";
import type { OrderHistory } from "../../tables/rows.ts";
import { sum } from "../allocation/line-shares.ts";
import type { Movement } from "../book-step.ts";
import { olderMovementsOf } from "../legacy/older-movements.ts";
import { refundSteps } from "../order-amounts.ts";
import {
  bookEventsOf,
  chargedAmount,
  currentDigest,
  paymentAmount,
  paymentWay,
  statedAmount,
  statedWay,
  uncollectedAmount,
} from "../order-payment.ts";

export const total = (movements: readonly Pick<Movement, "amountMinor">[]): number =>
  sum(movements.map(({ amountMinor }) => amountMinor));

export const isAtProvider = ({ method }: MovementRow): boolean => method === "provider";

/** Whether the cash book has the movement. */
export const isOutside = ({ method }: MovementRow): boolean =>
  method !== "provider" && method !== "written-off" && method !== "assumed";

export const isPayment = (row: MovementRow): boolean =>
  isAtProvider(row) &&
  row.amountMinor > 0 &&
  row.digest !== undefined &&
  (row.of ?? row.takesBack) === undefined;

const ownPaymentOf = ({ order }: OrderHistory, amountMinor: number): Movement => ({
  ...{ id: `o${order.number}`, order: order.number, position: order.position, at: order.at },
  ...({ amountMinor, state: "done", isOwn: true } as const),
});

/**
 * The payment at the provider that an order had before its book was first changed, or else its assumed payment. `parent`
 * was exchanged for this order.
 */
export function firstPaymentOf(history: OrderHistory, parent: OrderHistory | undefined): readonly Movement[] {
  const isRestated = (event: OrderEvent): boolean =>
    event.kind === "payment-changed" && event.book !== undefined;
  const before = { ...history, events: history.events?.filter((event) => !isRestated(event)) ?? [] };
  const [way, digest, amountMinor] = [
    paymentWay(before, parent),
    currentDigest(before),
    paymentAmount(before),
  ];
  const payment = { ...ownPaymentOf(history, amountMinor), id: `p${history.order.number}` };
  if (amountMinor <= 0) return [];
  if (way === "provider" && digest !== undefined) return [{ ...payment, method: "provider", digest }];
  return way === undefined && history.order.details?.exchange === undefined
    ? [{ ...payment, method: "assumed" }]
    : [];
}

function refundsPaidElsewhere(history: OrderHistory): readonly Movement[] {
  const order = history.order.number;
  const idOf = (refundId: number): string => `r${order}.${refundId}`;
  return refundSteps(history)
    .filter(({ isPaidElsewhere, refundMinor }) => isPaidElsewhere && refundMinor !== 0)
    .map(({ kind, refundId, refundMinor, position, at }) => {
      const correction = eventsOfKind(history, "refund-corrected").find(
        (event) => event.position === position,
      );
      return {
        ...({ order, position, at, refundId, amountMinor: -refundMinor, state: "done" } as const),
        ...(kind === "reversal"
          ? { id: `${idOf(refundId)}.1`, takesBack: idOf(refundId) }
          : { id: idOf(refundId) }),
        methodOf: correction?.keepsMethod && idOf(correction.refundId),
      };
    });
}

/** The movements of short forms and of older releases, without those at the provider. */
export function impliedMovementsOf(history: OrderHistory): readonly Movement[] {
  const amountMinor = history.order.details?.paidElsewhere ? chargedAmount(history) : 0;
  const placed = amountMinor === 0 ? [] : [ownPaymentOf(history, amountMinor)];
  return [...placed, ...olderMovementsOf(history), ...refundsPaidElsewhere(history)];
}

export const movementsIn = ({
  order,
  position,
  at,
  book,
}: Pick<Movement, "order" | "position" | "at"> & { readonly book: BookChange }): readonly Movement[] =>
  (book.movements ?? []).map((row) => ({ ...row, order, position, at }));

/** The order's movements outside the provider, oldest first. */
export const outsideMovementsOf = (history: OrderHistory): readonly Movement[] =>
  history.order.side === "sell"
    ? []
    : [...impliedMovementsOf(history), ...bookEventsOf(history).flatMap(movementsIn).filter(isOutside)].sort(
        (a, b) => a.position - b.position,
      );

/** What the order has brought in outside the provider, apart from refunds with `paidElsewhere`. */
export const receivedOutside = (history: OrderHistory): number =>
  total(outsideMovementsOf(history).filter(({ refundId }) => refundId === undefined));

/** The order's payments at the provider beside its own. A movement is taken back on the order that has it. */
function furtherPaymentsOf(history: OrderHistory): readonly MovementRow[] {
  const rows = bookEventsOf(history).flatMap(({ book }) => book.movements ?? []);
  return rows.filter(
    (row) => isPayment(row) && !row.isOwn && !rows.some(({ takesBack }) => takesBack === row.id),
  );
}

/** The digests of the payments that the order names. */
export const namedDigestsOf = (history: OrderHistory): readonly number[] =>
  [currentDigest(history), ...furtherPaymentsOf(history).map(({ digest }) => digest)].filter(
    (digest) => digest !== undefined,
  );

/** An order's `paid` and `paidMinor`. They include further payments, so that nobody asks the buyer for that money again. */
export function shownPayment(history: OrderHistory) {
  const stated = { paid: statedWay(history), amountMinor: statedAmount(history) };
  if (history.events === undefined || uncollectedAmount(history) <= 0) return stated;
  const furtherMinor = total(furtherPaymentsOf(history));
  if (stated.paid === "provider") return { ...stated, amountMinor: paymentAmount(history) + furtherMinor };
  const moved = outsideMovementsOf(history).filter(({ isOwn, refundId }) => !isOwn && refundId === undefined);
  return total(moved) + furtherMinor > 0
    ? ({
        paid: total(moved) > 0 || stated.paid === "elsewhere" ? "elsewhere" : "provider",
        amountMinor: receivedOutside(history) + furtherMinor,
      } as const)
    : stated;
}
