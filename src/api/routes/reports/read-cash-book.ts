/**
 * Reads the cash book. The journal says which commands may have moved money, when, and who sent them. Only their orders
 * are read, so a card sale costs no read, and memory holds one page of the journal at a time.
 */
import { setImmediate } from "node:timers/promises";
import type { JournalChange } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import type { OrderNumber } from "../../../lib/units.ts";
import { describedMovement, findActor } from "../../../market/changes/actor.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import { refundReference } from "../../../market/changes/shown-order.ts";
import type { Balance } from "../../../market/money/balance.ts";
import {
  balanceBeforeSettlement,
  type CashMovement,
  movementAt,
} from "../../../market/money/cash-movements.ts";
import { markOf } from "../../../market/money/order-amounts.ts";
import { collectPurchase } from "../../../market/money/purchase.ts";
import { type bookedMethods, eventsOfKind } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { TurnWorkBudget } from "../../../market/values/work.ts";
import { type Period, type TableReads, workToShow } from "../../http/exports/table-reads.ts";
import { type Attribution, attributionOf } from "../../http/pages/render-change-page.ts";

type Method = (typeof bookedMethods)[number];

/** The amounts of the methods that a movement changes, and their sum. */
type Amounts = Partial<Record<`${Method | "amount"}Minor`, number>>;

/** A command has at most one row. A movement has amounts, and a settlement has `settled` instead. */
export interface CashBookRow extends Attribution, Readonly<Amounts> {
  readonly position: number;
  readonly at: Date;
  readonly kind: CashMovement["kind"] | "settlement";
  readonly order: OrderNumber;
  readonly customer: string | undefined;
  readonly reference?: string | undefined;
  readonly settled?: Balance;
}

/** Orders whose numbers differ by less than this are read in one query, together with those between them. */
const ordersPerRead = 64;

/** Returns the order in which this change may have moved money past the provider, or which it has settled. */
function affectedOrder(change: JournalChange): OrderNumber | undefined {
  switch (change.kind) {
    case "order-placed":
      return change.order.details?.paidElsewhere && change.order.number;
    case "order-cancelled":
      return eventsOfKind(change, "cancellation-refunded")[0]?.paidElsewhere
        ? change.order.number
        : undefined;
    case "order-refunded":
    case "units-returned":
      return markOf(change).isPaidElsewhere ? change.order : undefined;
    case "money-moved":
    case "payment-changed":
    case "refund-corrected":
    case "refund-reversed":
    case "purchase-settled":
      return change.order;
    default:
      return undefined;
  }
}

/** A settlement is recorded on each order of its purchase, oldest first, and is listed only under the first. */
function candidatesIn(row: ChangeRow<JournalChange>) {
  const found = row.changes.flatMap((change) => {
    const order = affectedOrder(change);
    return order === undefined ? [] : [{ row, change, order }];
  });
  return found[0]?.change.kind === "purchase-settled" ? found.slice(0, 1) : found;
}
type Candidate = ReturnType<typeof candidatesIn>[number];

async function readOrders(
  reads: TableReads,
  numbers: readonly OrderNumber[],
): Promise<ReadonlyMap<OrderNumber, OrderState>> {
  const states = new Map<OrderNumber, OrderState>();
  for (const near of Map.groupBy(numbers, (number) => Math.floor(number / ordersPerRead)).values())
    for (const state of await reads.ordersBetween({}, Math.min(...near), Math.max(...near) + 1))
      if (near.includes(state.order.number)) states.set(state.order.number, state);
  return states;
}

async function readRow(
  reads: TableReads,
  { row, change, order }: Candidate,
  state: OrderState,
): Promise<CashBookRow | undefined> {
  const { position } = row;
  const common = { position, at: new Date(row.at), order, customer: state.order.customer };
  const actor = findActor(row);
  const attribution = attributionOf(actor, change);
  if (change.kind === "purchase-settled") {
    const { states } = await collectPurchase(order, async (number) =>
      number === order ? state : await reads.order(number),
    );
    return {
      ...common,
      kind: "settlement",
      settled: balanceBeforeSettlement(states, position),
      ...attribution,
    };
  }
  const movement = movementAt(state, position, actor?.method !== undefined);
  if (movement === undefined) return undefined;
  const { kind, amountMinor, texts, formerMethod } = movement;
  const { method = "unspecified", reference = refundReference(texts) } = describedMovement(actor) ?? {};
  const amounts: Amounts = { amountMinor, [`${method}Minor`]: amountMinor };
  if (formerMethod !== undefined) {
    amounts.amountMinor = 0;
    amounts[`${formerMethod}Minor`] = (amounts[`${formerMethod}Minor`] ?? 0) - amountMinor;
  }
  return { ...common, kind, ...amounts, reference, ...attribution };
}

/** Yields the changes that may have a row for one order, except the movements that were recorded by themselves. */
async function* readCandidatesOfOrder(
  reads: TableReads,
  order: OrderNumber,
): AsyncGenerator<Candidate, void> {
  for (let after: number | undefined = 0; after !== undefined;) {
    const { rows, next } = await reads.readSelectedChanges({ order }, after, requestLimits.pageMax);
    for (const candidate of rows.filter(({ position }) => position <= reads.position).flatMap(candidatesIn))
      if (candidate.order === order && candidate.change.kind !== "money-moved") yield candidate;
    after = next;
  }
}

/** Adds up what the payments and refunds of these orders have brought in (`sign` 1) or paid out (-1) by one method. */
export async function readBookedAmount(
  reads: TableReads,
  states: readonly OrderState[],
  method: Method,
  sign: number,
): Promise<number> {
  let bookedMinor = 0;
  for (const state of states)
    for await (const candidate of readCandidatesOfOrder(reads, state.order.number)) {
      const row = await readRow(reads, candidate, state);
      bookedMinor += Math.max(0, sign * (row?.[`${method}Minor`] ?? 0));
    }
  return bookedMinor;
}

/**
 * Yields the period's rows after the position `after`, in the order in which they were entered. A page may be empty. If
 * more may follow, they lie after its `next`.
 */
export async function* readCashBook(
  reads: TableReads,
  period: Period,
  after?: number,
): AsyncGenerator<{ readonly rows: readonly CashBookRow[]; readonly next: number | undefined }, void> {
  for await (const page of reads.changePages(period, after)) {
    const candidates = page.rows.flatMap(candidatesIn);
    const states = await readOrders(
      reads,
      candidates.map(({ order }) => order),
    );
    const [rows, turn] = [[] as CashBookRow[], new TurnWorkBudget()];
    for (const candidate of candidates) {
      const state = present(states.get(candidate.order), "an order that the journal names");
      const row = await readRow(reads, candidate, state);
      if (row !== undefined) rows.push(row);
      if (turn.shouldYieldAfter(workToShow(state))) await setImmediate();
    }
    yield { rows, next: page.next };
  }
}
