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
import { isOutside, outsideMovementsOf, total } from "../../../market/money/book/movements.ts";
import type { Movement } from "../../../market/money/book-step.ts";
import {
  balanceBeforeSettlement,
  isOlderCashChange,
  olderCashRow,
} from "../../../market/money/legacy/older-cash-rows.ts";
import { markOf, refundSteps } from "../../../market/money/order-amounts.ts";
import type { bookedMethods } from "../../../market/tables/book-change.ts";
import { eventsOfKind } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { TurnWorkBudget } from "../../../market/values/work.ts";
import { type Period, type TableReads, workToShow } from "../../http/exports/table-reads.ts";
import { type Attribution, attributionOf } from "../../http/pages/render-change-page.ts";
import { describeMovements, readMethods } from "../orders/reading/read-methods.ts";
import { readOrdersOfPurchase } from "../orders/reading/read-purchase.ts";

export const cashRowKinds = ["payment", "installment", "refund", "correction", "settlement"] as const;

type Method = (typeof bookedMethods)[number];

/** The amounts of the methods that a movement changes, and their sum. */
type Amounts = Partial<Record<`${Method | "amount"}Minor`, number>>;

/** A command has at most one row. A movement has amounts, and a settlement has `settled` instead. */
export interface CashBookRow extends Attribution, Readonly<Amounts> {
  readonly position: number;
  readonly at: Date;
  readonly kind: (typeof cashRowKinds)[number];
  readonly order: OrderNumber;
  readonly customer: string | undefined;
  readonly reference?: string | undefined;
  readonly settled?: ReturnType<typeof balanceBeforeSettlement>;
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
    case "book-changed":
      return change.book.movements?.some((row) => isOutside(row) || row.method === "written-off")
        ? change.order
        : undefined;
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

function kindOf(moved: readonly Movement[], all: readonly Movement[]): CashBookRow["kind"] {
  if (moved.some(({ takesBack }) => takesBack !== undefined)) return "correction";
  if (total(moved) < 0) return "refund";
  const earlier = all.filter(
    ({ position, refundId }) => refundId === undefined && moved.every((row) => position < row.position),
  );
  return total(earlier) > 0 ? "installment" : "payment";
}

async function readRow(
  reads: TableReads,
  { row, change, order }: Candidate,
  state: OrderState,
): Promise<CashBookRow | undefined> {
  const [{ position }, actor] = [row, findActor(row)];
  const common = {
    position,
    at: new Date(row.at),
    order,
    customer: state.order.customer,
    ...attributionOf(actor, change),
  };
  if (change.kind === "purchase-settled") {
    const { states } = await readOrdersOfPurchase(reads, order, state);
    return { ...common, kind: "settlement", settled: balanceBeforeSettlement(states, position) };
  }
  const [first] = (change.kind === "book-changed" && change.book.movements) || [];
  if (first?.method === "written-off" && first.takesBack === undefined) {
    const debt = {
      owedBy: first.amountMinor > 0 ? "buyer" : "shop",
      amountMinor: Math.abs(first.amountMinor),
    } as const;
    return { ...common, kind: "settlement", settled: first.amountMinor === 0 ? { owedBy: "nobody" } : debt };
  }
  const [all, described] = [outsideMovementsOf(state), describedMovement(actor)];
  const isMoved = (movement: Movement): boolean => movement.position === position;
  // Only a correction needs the methods of the order's earlier commands.
  const withMethods = all.some((each) => isMoved(each) && (each.takesBack ?? each.methodOf))
    ? await readMethods(reads, all)
    : describeMovements(all, new Map([[position, described]]));
  const moved = withMethods.filter(isMoved);
  const amounts: Amounts = { amountMinor: total(moved) };
  const byMethod = Map.groupBy(moved, ({ method }) => method as Method);
  for (const [method, movements] of byMethod)
    if (total(movements) !== 0) amounts[`${method}Minor`] = total(movements);
  if (Object.keys(amounts).length === 1) return undefined;
  const refund = refundSteps(state).findLast(
    (step) => step.texts && moved.some(({ refundId }) => refundId === step.refundId),
  );
  const { kind, texts } = isOlderCashChange(change)
    ? olderCashRow(state, position, described !== undefined)
    : { kind: kindOf(moved, all), texts: refund?.texts };
  return { ...common, kind, ...amounts, reference: described?.reference ?? refundReference(texts) };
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
