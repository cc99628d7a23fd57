/**
 * Checks order numbers and log positions: both must be unique, and numbers must rise with positions. In a complete
 * history, every order and every cancellation must also have been requested by a client.
 */
import { endOf, type Operation, placesOrder, type Recording, sharesOf } from "./history.ts";
import { orderPosition, type Requests, type Write } from "./requests.ts";
import type { Findings } from "./verdict.ts";

export function checkNumbers(history: Recording, requests: Requests, findings: Findings): void {
  const orders = [...requests.orders.values()].filter(
    ({ operation }) => orderPosition(operation) !== undefined,
  );
  const others = requests.writes.filter(
    ({ operation, outcome }) => outcome === "done" && !placesOrder(operation),
  );
  const inOrder = [...orders, ...others].sort((a, b) => positionOf(a) - positionOf(b));
  checkSequence(inOrder, findings);
  if (!history.header.complete) return;
  const unknown = requests.writes.filter(({ outcome }) => outcome === "unknown");
  const lost = unknown.filter(({ operation }) => placesOrder(operation)).map(({ operation }) => operation);
  checkGaps(inOrder.filter(isOrder), lost, findings);
  const found = [...requests.orders.values()].map(({ operation }) => operation);
  checkPhantomOrders(
    found.filter(({ op }) => op === "query"),
    lost,
    findings,
  );
  checkPhantomCancellations(history, [...others, ...unknown], findings);
}

const positionOf = ({ operation }: Write): number => operation.position ?? -1;
const numberOf = ({ operation }: Write): number => operation.number ?? -1;

/** Whether the write is an order, including one that only a query reports. */
const isOrder = ({ operation }: Write): boolean => placesOrder(operation) || operation.op === "query";

function checkSequence(inOrder: readonly Write[], findings: Findings): void {
  let previous: Write | undefined;
  let order: Write | undefined;
  for (const write of inOrder) {
    const position = positionOf(write);
    if (previous !== undefined && positionOf(previous) === position) {
      const message = `two orders or changes are at position ${position}`;
      findings.add("duplicate-position", message, [previous.operation, write.operation]);
    }
    previous = write;
    if (!isOrder(write)) continue;
    const steps = order === undefined ? 0 : position - positionOf(order);
    if (order !== undefined && steps > 0) {
      const numbers = numberOf(write) - numberOf(order);
      const which = `orders ${numberOf(order)} and ${numberOf(write)}`;
      const both = [order.operation, write.operation];
      if (numbers < 0)
        findings.add("number-order", `${which} are at ${positionOf(order)} and ${position}`, both);
      else if (numbers > steps)
        findings.add("number-gap", `${which} are only ${steps} positions apart`, both);
    }
    order = write;
  }
}

/**
 * Checks gaps in the order numbers. Each missing number must belong to an order with unknown outcome that began before
 * the next higher number was reported.
 */
function checkGaps(orders: readonly Write[], unknown: readonly Operation[], findings: Findings): void {
  const begun = unknown.map(({ start }) => start).sort((a, b) => a - b);
  let missing = 0;
  for (const [at, order] of orders.entries()) {
    const previous = orders[at - 1];
    const numbers = previous === undefined ? 0 : numberOf(order) - numberOf(previous);
    if (previous === undefined || numbers <= 1) continue;
    missing += numbers - 1;
    const next = begun.findIndex((start) => start > order.end);
    const possible = next < 0 ? begun.length : next;
    if (missing <= possible) continue;
    const message = `between orders ${numberOf(previous)} and ${numberOf(order)}: ${missing} numbers belong to no known order, and only ${possible} orders of unknown outcome had begun`;
    findings.add("number-gap", message, [previous.operation, order.operation]);
    return;
  }
}

/**
 * Checks that each order which a query found, but which was never acknowledged, matches a request with unknown outcome.
 */
function checkPhantomOrders(
  found: readonly Operation[],
  unknown: readonly Operation[],
  findings: Findings,
): void {
  const shape = (order: Operation): string =>
    [order.side ?? "buy", ...sharesOf(order).map(({ item, quantity }) => `${item} ${quantity}`)].join();
  const possible = new Map<string, number>();
  for (const order of unknown) possible.set(shape(order), (possible.get(shape(order)) ?? 0) + 1);
  for (const order of found) {
    const [share] = sharesOf(order);
    if (share?.quantity === undefined || order.side === undefined) continue;
    const left = possible.get(shape(order)) ?? 0;
    possible.set(shape(order), left - 1);
    if (left <= 0) findings.add("phantom-order", `nobody asked for order ${order.number}`, [order]);
  }
}

/** Checks that a query shows an order as cancelled only if a client had requested its cancellation. */
function checkPhantomCancellations(
  { operations }: Recording,
  writes: readonly Write[],
  findings: Findings,
): void {
  const asked = new Map<number | undefined, number>();
  for (const { operation, start } of writes) {
    const { op, number } = operation;
    if (op === "cancel") asked.set(number, Math.min(start, asked.get(number) ?? start));
  }
  for (const operation of operations) {
    const { op, number, cancelled } = operation;
    if (op !== "query" || cancelled !== true) continue;
    if ((asked.get(number) ?? Number.POSITIVE_INFINITY) <= endOf(operation)) continue;
    findings.add("phantom-cancellation", `nobody had asked to cancel order ${number}`, [operation]);
  }
}
