/**
 * Checks order numbers and log positions: both must be unique, and numbers must rise with positions. In a complete
 * history, every order and every cancellation must also have been requested by a client.
 */
import { endTimeOf, type Operation, placesOrder, type Recording, splitIntoItemShares } from "./history.ts";
import { isTrade } from "./item-history.ts";
import { type MergedRequests, type MergedWrite, orderPosition } from "./requests.ts";
import type { ViolationCollector } from "./verdict.ts";

export function checkOrderNumbers(
  history: Recording,
  requests: MergedRequests,
  findings: ViolationCollector,
): void {
  const orders = [...requests.orders.values()].filter(
    ({ operation }) => orderPosition(operation) !== undefined,
  );
  const others = requests.writes.filter(
    ({ operation, outcome }) => outcome === "done" && !placesOrder(operation),
  );
  const inOrder = [...orders, ...others].sort((a, b) => positionOfWrite(a) - positionOfWrite(b));
  checkNumbersRiseWithPositions(inOrder, findings);
  if (!history.header.complete) return;
  const unknown = requests.writes.filter(({ outcome }) => outcome === "unknown");
  const lost = unknown.filter(({ operation }) => placesOrder(operation)).map(({ operation }) => operation);
  checkOrderNumberGaps(inOrder.filter(isTrade), lost, findings);
  const found = [...requests.orders.values()].map(({ operation }) => operation);
  checkPhantomOrders(
    found.filter(({ op }) => op === "query"),
    lost,
    findings,
  );
  checkPhantomCancellations(history, [...others, ...unknown], findings);
}

const positionOfWrite = ({ operation }: MergedWrite): number => operation.position ?? -1;
const orderNumberOfWrite = ({ operation }: MergedWrite): number => operation.number ?? -1;

function checkNumbersRiseWithPositions(inOrder: readonly MergedWrite[], findings: ViolationCollector): void {
  let previous: MergedWrite | undefined;
  let order: MergedWrite | undefined;
  for (const write of inOrder) {
    const position = positionOfWrite(write);
    if (previous !== undefined && positionOfWrite(previous) === position) {
      const message = `two orders or changes are at position ${position}`;
      findings.add("duplicate-position", message, [previous.operation, write.operation]);
    }
    previous = write;
    if (!isTrade(write)) continue;
    const steps = order === undefined ? 0 : position - positionOfWrite(order);
    if (order !== undefined && steps > 0) {
      const numbers = orderNumberOfWrite(write) - orderNumberOfWrite(order);
      const which = `orders ${orderNumberOfWrite(order)} and ${orderNumberOfWrite(write)}`;
      const both = [order.operation, write.operation];
      if (numbers < 0)
        findings.add("number-order", `${which} are at ${positionOfWrite(order)} and ${position}`, both);
      else if (numbers > steps)
        findings.add("number-gap", `${which} are only ${steps} positions apart`, both);
    }
    order = write;
  }
}

/**
 * Checks that every gap in the order numbers can be explained. A missing number must belong to a request whose outcome
 * is unknown, and that request must have begun before the next higher number was reported.
 */
function checkOrderNumberGaps(
  orders: readonly MergedWrite[],
  unknown: readonly Operation[],
  findings: ViolationCollector,
): void {
  const begun = unknown.map(({ start }) => start).sort((a, b) => a - b);
  let missing = 0;
  for (const [at, order] of orders.entries()) {
    const previous = orders[at - 1];
    const numbers = previous === undefined ? 0 : orderNumberOfWrite(order) - orderNumberOfWrite(previous);
    if (previous === undefined || numbers <= 1) continue;
    missing += numbers - 1;
    const next = begun.findIndex((start) => start > order.end);
    const possible = next < 0 ? begun.length : next;
    if (missing <= possible) continue;
    const message = `between orders ${orderNumberOfWrite(previous)} and ${orderNumberOfWrite(order)}: ${missing} numbers belong to no known order, and only ${possible} orders of unknown outcome had begun`;
    findings.add("number-gap", message, [previous.operation, order.operation]);
    return;
  }
}

/** Checks the orders that are known only from queries. Each must match a request with unknown outcome. */
function checkPhantomOrders(
  found: readonly Operation[],
  unknown: readonly Operation[],
  findings: ViolationCollector,
): void {
  const shape = (order: Operation): string =>
    [
      order.side ?? "buy",
      ...splitIntoItemShares(order).map(({ item, quantity }) => `${item} ${quantity}`),
    ].join();
  const possible = new Map<string, number>();
  for (const order of unknown) possible.set(shape(order), (possible.get(shape(order)) ?? 0) + 1);
  for (const order of found) {
    const [share] = splitIntoItemShares(order);
    if (share?.quantity === undefined || order.side === undefined) continue;
    const left = possible.get(shape(order)) ?? 0;
    possible.set(shape(order), left - 1);
    if (left <= 0) findings.add("phantom-order", `nobody asked for order ${order.number}`, [order]);
  }
}

/** Checks that a query shows an order as cancelled only if a client had requested its cancellation. */
function checkPhantomCancellations(
  { operations }: Recording,
  writes: readonly MergedWrite[],
  findings: ViolationCollector,
): void {
  const asked = new Map<number | undefined, number>();
  for (const { operation, start } of writes) {
    const { op, number } = operation;
    if (op === "cancel") asked.set(number, Math.min(start, asked.get(number) ?? start));
  }
  for (const operation of operations) {
    const { op, number, cancelled } = operation;
    if (op !== "query" || cancelled !== true) continue;
    if ((asked.get(number) ?? Number.POSITIVE_INFINITY) <= endTimeOf(operation)) continue;
    findings.add("phantom-cancellation", `nobody had asked to cancel order ${number}`, [operation]);
  }
}
