/**
 * A purchase's *book*: its charge, its movements of money, and whether a person must look before more money leaves. The
 * debt is the charge less the movements that have not failed. docs/build/payouts.md explains the terms.
 */
import { present } from "../../../lib/assert.ts";
import { type MovementRow, type Stop, stops } from "../../tables/book-change.ts";
import { eventsOfKind } from "../../tables/order-events.ts";
import type { Mutable, OrderState } from "../../tables/rows.ts";
import type { BookStep, Movement } from "../book-step.ts";
import { olderStepsOf } from "../legacy/older-movements.ts";
import { grandTotal, refundSteps } from "../order-amounts.ts";
import { bookEventsOf, referencesByDigest } from "../order-payment.ts";
import { type PurchaseOrders, parentOf, purchaseOrdersMax } from "../purchase.ts";
import {
  firstPaymentOf,
  impliedMovementsOf,
  isAtProvider,
  isOutside,
  isPayment,
  movementsIn,
  total,
} from "./movements.ts";

/** A purchase's orders, and the facts about it that are not in them. */
export interface Purchase extends PurchaseOrders {
  /** Whether another purchase names one of its payments, or a checkout has refused one. */
  readonly isShared?: boolean;
  /** The position after which the market's last restore resumed. */
  readonly restoredAt?: number | undefined;
}

export interface BookEntry extends Movement {
  readonly takenBackBy?: string;
  /** The stop that was in force when it was recorded. */
  readonly under?: Stop | undefined;
}

/** A refund that a program was told to ask for, and that the provider has not shown yet. */
export interface OpenClaim extends Movement {
  readonly attempts: number;
  readonly refusedAttempts: readonly number[];
  readonly lastAttemptAt: number;
}

export interface Book {
  readonly chargeMinor: number;
  /** Positive if the buyer owes it, and negative if the shop does. */
  readonly debtMinor: number;
  /** Oldest first. */
  readonly movements: readonly BookEntry[];
  /** The movements that count by themselves: they have not failed, are not taken back, and take nothing back. */
  readonly standing: readonly BookEntry[];
  readonly claim: OpenClaim | undefined;
  readonly stop: Stop | undefined;
  /** The provider's ids that are not erased. */
  readonly references: ReadonlyMap<number | undefined, string>;
  /** Whether a program can look up all payments: none is assumed, erased, or unknown to the provider. */
  readonly isReadable: boolean;
}

function stepsOf(purchase: Purchase): readonly BookStep[] {
  const { states, missingOrders, restoredAt } = purchase;
  const stepsOfOrder = (state: OrderState): readonly BookStep[] => [
    { position: state.order.position, chargeMinor: grandTotal(state.order) },
    ...refundSteps(state).map(({ position, refundMinor, exchangedFor }) => ({
      position,
      chargeMinor: -refundMinor,
      ...(missingOrders.some((number) => number === exchangedFor) && { cause: "lost-order" as const }),
    })),
    ...[...firstPaymentOf(state, parentOf(states, state)), ...impliedMovementsOf(state)].map((movement) => ({
      position: movement.position,
      movements: [movement],
    })),
    ...bookEventsOf(state).map((event) => ({
      ...{ ...event.book, position: event.position, at: event.at, movements: movementsIn(event) },
      ...(event.kind === "book-copied" && { cause: "copy" as const }),
    })),
    ...eventsOfKind(state, "payment-erased").map(({ position }) => ({ position, cause: "erasure" as const })),
  ];
  const restore = restoredAt === undefined ? [] : [{ position: restoredAt, cause: "restore" as const }];
  return [...states.flatMap(stepsOfOrder), ...olderStepsOf(purchase), ...restore].sort(
    (a, b) => a.position - b.position,
  );
}

interface Ledger {
  chargeMinor: number;
  movedMinor: number;
  claim: Mutable<OpenClaim> | undefined;
  readonly entries: Map<string, Mutable<BookEntry>>;
  /** The recorded stops, and the doubts that are stops only while the shop owes money. */
  readonly doubts: Set<Stop | "erasure" | "restore" | "lost-order">;
  isUnknownToProvider: boolean;
  /** Whether a write-off is the last change of money. */
  isWrittenOff: boolean;
}

const hasLostHistory = ({ doubts }: Ledger): boolean => doubts.has("restore") || doubts.has("lost-order");

function addMovement(ledger: Ledger, movement: Movement, newStop: Stop | undefined): void {
  const { entries, doubts } = ledger;
  const { id, takesBack = "", state, amountMinor, keyCount, at } = movement;
  const under = hasLostHistory(ledger)
    ? "unchecked"
    : stops.find((stop) => stop === newStop || doubts.has(stop));
  entries.set(id, { ...movement, under });
  if (state !== "failed") ledger.movedMinor += amountMinor;
  if (keyCount !== undefined)
    ledger.claim = { ...movement, attempts: 0, refusedAttempts: [], lastAttemptAt: at };
  const undone = entries.get(takesBack);
  if (undone !== undefined) undone.takenBackBy = id;
  ledger.isWrittenOff = movement.method === "written-off" && undone === undefined;
}

function applyStep(ledger: Ledger, step: BookStep): void {
  const { entries, doubts } = ledger;
  const { chargeMinor = 0, movements = [], states = [], cause, stop } = step;
  ledger.chargeMinor += chargeMinor;
  if (chargeMinor !== 0) ledger.isWrittenOff = false;
  for (const change of states) {
    const entry = present(entries.get(change.id), "a changed movement");
    ledger.movedMinor +=
      entry.amountMinor * (Number(entry.state === "failed") - Number(change.state === "failed"));
    Object.assign(entry, change);
    if (change.id === ledger.claim?.id) ledger.claim = undefined;
    if (change.state === "failed") ledger.isWrittenOff = false;
  }
  for (const movement of movements) addMovement(ledger, movement, stop);
  const { claim } = ledger;
  if (claim && step.attempt) [claim.attempts, claim.lastAttemptAt] = [step.attempt, step.at ?? claim.at];
  if (claim && step.refusedAttempt) claim.refusedAttempts = [...claim.refusedAttempts, step.refusedAttempt];
  if (ledger.isWrittenOff && movements.length > 0) doubts.clear();
  // No look at the provider or the till shows whether the buyer has got a lost order's goods for its credit.
  if (step.resumed) for (const doubt of doubts) if (doubt !== "lost-order") doubts.delete(doubt);
  if (cause === "copy" || movements.some((each) => each.takesBack && each.isOwn)) {
    ledger.isUnknownToProvider = stop === "no-payment";
    doubts.delete("no-payment");
  }
  if (stop !== undefined) doubts.add(stop);
  if (cause !== undefined && cause !== "copy") doubts.add(cause);
}

/** Whether the step undoes money that left before the last restore. The lost history may have undone it too, and paid again. */
function reopensRestoredDebt(
  { entries }: Ledger,
  { position, states = [], movements = [] }: BookStep,
  restoredAt = 0,
): boolean {
  const failed = states.filter(({ state }) => state === "failed").map(({ id }) => id);
  return [...failed, ...movements.filter(isOutside).flatMap(({ takesBack }) => takesBack ?? [])]
    .flatMap((id) => entries.get(id) ?? [])
    .some((undone) => undone.amountMinor < 0 && undone.position < restoredAt && restoredAt < position);
}

function stopOf(ledger: Ledger, book: Omit<Book, "stop">, purchase: Purchase): Stop | undefined {
  const [{ doubts, claim, isWrittenOff }, { debtMinor, standing, references }] = [ledger, book];
  const isAssumed = standing.some(({ method }) => method === "assumed");
  const isErased =
    doubts.has("erasure") && standing.some((row) => isPayment(row) && !references.has(row.digest));
  const isTooLarge = purchase.states.length === purchaseOrdersMax && purchase.missingOrders.length > 0;
  const derived: Partial<Record<Stop, boolean | undefined>> = {
    shared: purchase.isShared && !isWrittenOff,
    // A claim that is no longer owed may or may not be paid, so nobody must collect that debt yet.
    unchecked:
      isTooLarge ||
      (claim && debtMinor > 0) ||
      (hasLostHistory(ledger) && (claim !== undefined || debtMinor < 0)),
    // The shop must not pay back money that it has given up, and never got.
    differs: debtMinor < 0 && standing.some((row) => row.method === "written-off" && row.amountMinor > 0),
    "no-payment":
      (isAssumed || isErased) && (debtMinor < 0 || standing.some(({ state }) => state === "pending")),
  };
  return stops.find((stop) => doubts.has(stop) || derived[stop]);
}

/** The book of a sell order is empty. */
export function bookOf(purchase: Purchase): Book {
  const ledger: Ledger = {
    ...{ chargeMinor: 0, movedMinor: 0, claim: undefined, entries: new Map(), doubts: new Set() },
    ...{ isUnknownToProvider: false, isWrittenOff: false },
  };
  const steps = purchase.states[0]?.order.side === "buy" ? stepsOf(purchase) : [];
  for (const ofCommand of Map.groupBy(steps, ({ position }) => position).values()) {
    const chargeBeforeMinor = ledger.chargeMinor;
    for (const step of ofCommand) {
      applyStep(ledger, step);
      if (reopensRestoredDebt(ledger, step, purchase.restoredAt)) ledger.doubts.add("restore");
    }
    if (ledger.chargeMinor < ledger.movedMinor) continue;
    ledger.doubts.delete("failed");
    ledger.doubts.delete("overpaid");
    // A higher charge only hides the debt that the lost history may have paid.
    if (ledger.claim !== undefined || ledger.chargeMinor !== chargeBeforeMinor) continue;
    ledger.doubts.delete("restore");
    ledger.doubts.delete("lost-order");
  }
  const { chargeMinor, movedMinor, claim } = ledger;
  const [movements, references] = [
    [...ledger.entries.values()],
    referencesByDigest(purchase.states) as Book["references"],
  ];
  const standing = movements.filter(
    (row) => row.state !== "failed" && (row.takenBackBy ?? row.takesBack) === undefined,
  );
  const isReadable =
    !ledger.isUnknownToProvider &&
    standing.every((row) => row.method !== "assumed" && (!isPayment(row) || references.has(row.digest)));
  const book = {
    chargeMinor,
    debtMinor: chargeMinor - movedMinor,
    movements,
    standing,
    claim,
    references,
    isReadable,
  };
  return { ...book, stop: stopOf(ledger, book, purchase) };
}

/** The digests of the standing payments at the provider, oldest first. */
export const paymentDigestsOf = ({ standing }: Book): readonly number[] => [
  ...new Set(standing.filter(isPayment).flatMap(({ digest }) => digest ?? [])),
];

/** What the provider holds for the purchase, or of one of its payments. */
export const heldByProvider = ({ standing }: Book, payment?: number): number =>
  total(
    standing.filter(
      (row) => isAtProvider(row) && (payment === undefined || (row.of ?? row.digest) === payment),
    ),
  );

/** Whether the row is money that has gone back through the provider, or is on its way. */
export const isProviderRefund = (row: MovementRow): boolean =>
  isAtProvider(row) && row.amountMinor < 0 && (row.of === undefined || row.of !== row.digest);
