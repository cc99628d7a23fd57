/**
 * Audits a rehearsed sale: accounts for every unit and every payment. The evidence is what the market reports
 * afterwards: its items, its orders and its change feed. The simulated shop contributes only the payments, and what it
 * did with each.
 */
import type { Item, Order } from "../../src/client/types.ts";
import { sum } from "../../src/market/money/allocation/line-shares.ts";

export interface Payment {
  readonly reference: string;
  readonly hold: string;
  readonly amountMinor: number;
  /**
   * The payment provider may report one payment several times. This lists what the simulated shop concluded each time:
   * the payment became an order, or must be refunded.
   */
  readonly conclusions: ("ordered" | "refund")[];
}

export interface FeedChange {
  readonly kind: string;
  readonly stock?: readonly { readonly id: number; readonly quantity: number }[];
  readonly order?: { readonly number: number; readonly hold?: string };
  readonly hold?: { readonly id: string };
}

export type ItemStock = Pick<Item, "id" | "name" | "quantity" | "held" | "ownQuantity" | "uses">;
export type AuditedOrder = Pick<Order, "number" | "status" | "customer" | "reference" | "totalMinor"> & {
  readonly lines: readonly { readonly id: number; readonly name: string; readonly quantity: number }[];
};

export interface AuditEvidence {
  /**
   * The stock of the sale's items and of their bundle components, before the sale. `after` has the same items
   * afterwards.
   */
  readonly before: readonly ItemStock[];
  readonly after: readonly ItemStock[];
  /** The orders that were placed during the rehearsal. */
  readonly orders: readonly AuditedOrder[];
  readonly changes: readonly FeedChange[];
  readonly payments: readonly Payment[];
}

export type Audit = ReturnType<typeof auditRehearsal>;

const ownStock = ({ uses, ownQuantity, quantity }: ItemStock): number | undefined =>
  uses === undefined ? quantity : ownQuantity;

/** Returns the balance of each item with stock of its own: `before` + `restocked` = `sold` + `left`. */
function auditUnits({ before, after, orders, changes }: AuditEvidence, problems: string[]) {
  const lines = orders.filter(({ status }) => status === "filled").flatMap((order) => order.lines);
  const usesOf = new Map(before.map(({ id, uses = [] }) => [id, [{ id, units: 1 }, ...uses]]));
  const taken = lines.flatMap(({ id, quantity }) =>
    (usesOf.get(id) ?? []).map((use) => ({ id: use.id, quantity: use.units * quantity })),
  );
  const movements = (some: readonly FeedChange[]) => some.flatMap(({ stock = [] }) => stock);
  const [takenOf, movedOf, restockedOf] = [
    taken,
    movements(changes),
    movements(changes.filter(({ kind }) => kind === "item-restocked")),
  ].map((rows) => Map.groupBy(rows, ({ id }) => id));
  const earlier = new Map(before.map((item) => [item.id, ownStock(item)]));
  return after.flatMap((item) => {
    const { id, name, held } = item;
    if (held !== 0)
      problems.push(`${held} units of ${name} are still held after the rehearsal; expected none`);
    const [first, left] = [earlier.get(id), ownStock(item)];
    if (first === undefined || left === undefined) return [];
    const total = (rows: typeof takenOf): number =>
      sum((rows?.get(id) ?? []).map(({ quantity }) => quantity));
    const [sold, moved, restocked] = [total(takenOf), total(movedOf), total(restockedOf)];
    if (left < 0 || first + restocked !== sold + left)
      problems.push(
        `the stock of ${name} does not add up: there were ${first + restocked} units, but ${sold} were sold and ${left} are left`,
      );
    if (first + moved !== left)
      problems.push(
        `the change feed says that ${first + moved} units of ${name} are left, but the item has ${left}`,
      );
    return [{ item: name, before: first, restocked, sold, left }];
  });
}

function auditOrders({ orders, changes, payments }: AuditEvidence, problems: string[]): void {
  const placed = Map.groupBy(
    changes.filter(({ kind }) => kind === "order-placed"),
    ({ order }) => order?.number,
  );
  const paymentOf = new Map(payments.map((payment) => [payment.reference, payment]));
  for (const { number, reference = "", totalMinor } of orders) {
    const hold = placed.get(number)?.[0]?.order?.hold;
    const payment = paymentOf.get(reference);
    if (payment === undefined || payment.hold !== hold) problems.push(`order ${number} has no payment`);
    else if (payment.amountMinor !== totalMinor)
      problems.push(`order ${number} costs ${totalMinor}, but ${payment.amountMinor} was paid`);
    const times = placed.get(number)?.length ?? 0;
    if (times !== 1) problems.push(`order ${number} is in the feed ${times} times`);
    placed.delete(number);
  }
  for (const number of placed.keys())
    problems.push(`order ${number} is in the feed, but not in the list of orders`);
  for (const [customer, own] of Map.groupBy(orders, (order) => order.customer))
    if (own.length > 1) problems.push(`${customer} has ${own.length} orders`);
}

function auditPayments({ orders, changes, payments }: AuditEvidence, problems: string[]) {
  // Take each order's hold from the change feed, because the list of orders does not include it.
  const holdOf = new Map(
    changes.flatMap(({ order }) => (order?.hold === undefined ? [] : [[order.number, order.hold]])),
  );
  const ordersOf = Map.groupBy(orders, ({ number }) => holdOf.get(number));
  const refundsOf = Map.groupBy(
    changes.filter(({ kind }) => kind === "refund-due"),
    ({ hold }) => hold?.id,
  );
  /** The number of orders that were placed after their hold had expired. */
  const retaken = changes.filter(({ kind }) => kind === "hold-retaken").length;
  const counts = { received: payments.length, ordered: 0, retaken, refundedTooLate: 0, refundedPaidTwice: 0 };
  const paidHolds = new Set<string | undefined>(payments.map(({ hold }) => hold));
  for (const hold of refundsOf.keys())
    if (!paidHolds.has(hold))
      problems.push(
        `the change feed says that a refund is due for hold ${hold}, but nobody paid for that hold`,
      );
  for (const { reference, hold, conclusions } of payments) {
    const own = ordersOf.get(hold) ?? [];
    const refunds = refundsOf.get(hold)?.length ?? 0;
    if (own.length + refunds !== 1) {
      problems.push(
        `the hold for payment ${reference} should have either one order or one refund, but has ${own.length} orders and ${refunds} refunds`,
      );
      continue;
    }
    const isOrdered = own[0]?.reference === reference;
    counts[isOrdered ? "ordered" : refunds > 0 ? "refundedTooLate" : "refundedPaidTwice"]++;
    const due = isOrdered ? "ordered" : "refund";
    if (conclusions.some((conclusion) => conclusion !== due))
      problems.push(
        `settling payment ${reference} should always return "${due}", as the market's records show, but it returned "${conclusions.join('", "')}"`,
      );
  }
  return counts;
}

export function auditRehearsal(evidence: AuditEvidence) {
  /** One sentence for each discrepancy. */
  const problems: string[] = [];
  const units = auditUnits(evidence, problems);
  auditOrders(evidence, problems);
  return { units, payments: auditPayments(evidence, problems), problems };
}
