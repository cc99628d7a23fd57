/** Works out what a return, refund, cancellation or reversal will record, with the functions that the market uses. */
import { present } from "../../lib/assert.ts";
import { type PricedLines, sum } from "../../market/changes/balances/line-shares.ts";
import { type BalanceStep, OrderBalances } from "../../market/changes/balances/order-balances.ts";
import { paidAmounts } from "../../market/changes/balances/payment-parts.ts";
import { withBreakdowns } from "../../market/changes/refund-breakdown.ts";
import { balancesSince, integritySince } from "../../market/versions.ts";
import { type FeedChange, withOriginalChangeFields } from "./item-history.ts";
import type { Api, Office, Order, SendRequest } from "./office.ts";

export type RefundRow = BalanceStep & Partial<Omit<Api["OrderReturn"] & Api["OrderRefund"], "lines">>;
/** The body of the request. Without `refundMinor`, the preview proposes an amount. */
export type RefundRequest = Partial<
  Api["NewReturn"] & Pick<RefundRow, "refundId" | "of" | "line" | "reference">
>;

const routes = { return: "return", refund: "refunds", cancellation: "cancel", reversal: "refunds/reverse" };
const refundingChanges = ["units-returned", "order-refunded", "order-cancelled"];

export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

export function toPricedLines({ lines, adjustments: shown = [] }: Order): PricedLines {
  const adjustments = shown.map(({ included, ...each }) => ({ ...each, ...(included && { included }) }));
  return { lines, details: { adjustments } };
}

export const returnedUnitsOfLine = ({ returns = [] }: Order, line: number): number =>
  sum(returns.flatMap(({ lines }) => lines.map((each) => (each.line === line ? each.quantity : 0))));

/** The order's returns, refunds and cancellation, oldest first. */
export function refundRows(order: Order): readonly RefundRow[] {
  const { cancelledAt: at, refundId, refundMinor, refundBreakdown: breakdown, refundReversedAt } = order;
  const rows = [
    ...(order.returns ?? []).map((each) => ({ ...each, kind: "return" })),
    ...(order.refunds ?? []).map((each) => ({ ...each, kind: "refund" })),
    { kind: "cancellation", at, refundId, refundMinor, breakdown, reversedAt: refundReversedAt },
  ] as RefundRow[];
  return rows.filter((row) => row.refundId).sort((a, b) => a.refundId - b.refundId);
}

/** Adds the reversals to `refundRows`. Only the history tells their places, because times can be equal. */
async function readSteps(request: SendRequest, order: Order): Promise<readonly RefundRow[]> {
  const rows = refundRows(order);
  if (!rows.some(({ reversedAt }) => reversedAt)) return rows;
  const { data } = await request<readonly FeedChange[]>("GET", `orders/${order.number}/history`);
  let next = 0;
  return data.map(withOriginalChangeFields).flatMap(({ kind, reversal }): RefundRow | [] => {
    if (reversal) return { ...reversal, kind: "reversal", refundMinor: -reversal.refundMinor };
    return (refundingChanges.includes(kind) && rows[next++]) || [];
  });
}

/** Applies the steps. The first `older` of them follow the rules before `balancesSince`. */
function replay(order: PricedLines, given: readonly RefundRow[], older: number) {
  const balances = new OrderBalances(order);
  const steps = given.map((step, i): RefundRow => {
    const lines = (step.lines ?? []).map((each) => ({
      ...each,
      leftMinor: present(balances.keptUnits[each.line], "a returned line").leftFor(each.quantity),
    }));
    const ruled =
      i < older
        ? step
        : ({ ...step, lines, restoresBalances: true, isPaidAlready: !!step.reference } as const);
    balances.apply(ruled);
    return ruled;
  });
  return { balances, breakdowns: withBreakdowns(order, steps).map(({ breakdown }) => breakdown) };
}

/** Reads the order afresh, and returns the request that records the result. Throws an error to show to the user. */
export async function previewRefund(
  { request, money, caller: { rules = 0 } }: Pick<Office, "request" | "money" | "caller">,
  number: number,
  kind: BalanceStep["kind"],
  asked: RefundRequest,
) {
  const { data: order } = await request<Order>("GET", `orders/${number}`);
  const [priced, steps] = [toPricedLines(order), await readSteps(request, order)];
  const older = rules < balancesSince ? steps.length + 1 : (order.olderRefundSteps ?? 0);
  const { parts, keptUnits } = replay(priced, steps, older).balances;
  if (asked.lines?.some(({ line, quantity }) => quantity > (keptUnits[line]?.count ?? 0)))
    throw new Error(
      "Some of these units were returned after you opened this dialog. Close it, and start again.",
    );
  /** What is left of each part of the payment, as far as the refund is meant for it. */
  const meant = parts.map((part, i) => {
    if (asked.lines)
      return keptUnits[i]?.leftFor(asked.lines.find(({ line }) => line === i)?.quantity ?? 0) ?? 0;
    return i === (asked.line ?? i) && part.kind === (asked.of ?? part.kind) ? part.paid : 0;
  });
  const [meantMinor, availableMinor] = [sum(meant), sum(paidAmounts(parts))];
  const { refundId = (refundRows(order).at(-1)?.refundId ?? 0) + 1 } = asked;
  const reversed = steps.find((step) => step.refundId === refundId);
  const { refundMinor = reversed ? -reversed.refundMinor : Math.min(meantMinor, availableMinor) } = asked;
  if (refundMinor > availableMinor) throw new Error(`Only ${money(availableMinor)} is left to refund.`);
  const after = replay(priced, [...steps, { ...asked, kind, refundId, refundMinor }], older);
  const taken = parts.map(({ paid }, i) => paid - (after.balances.parts[i]?.paid ?? 0));
  return {
    path: `orders/${number}/${routes[kind]}`,
    // The amount is always named, because by default older rules would pay an earlier refund again.
    body: { ...asked, ...(kind === "return" && rules >= integritySince && { refundMinor }) },
    order,
    shown: {
      ...{ refundMinor, meantMinor, remainingMinor: availableMinor - refundMinor },
      breakdown: present(after.breakdowns.at(-1), "a breakdown"),
      /** What is taken from each part in addition to what the refund is meant for. */
      beyond: taken.map((minor, i) => minor - (meant[i] ?? 0)),
      isReferenceUsed: steps.some(
        ({ reference, reversedAt }) => reference && !reversedAt && reference === asked.reference,
      ),
      units: whereUnitsGo(order, asked, kind === "cancellation" ? keptUnits.map(({ count }) => count) : []),
    },
  };
}

/** The locations that a line's units have left, or are set aside at. It is empty in a market without locations. */
export function originsOf(order: Order, { line, fulfilled }: Api["OrderReturn"]["lines"][number]): string[] {
  const bought = present(order.lines[line], "a line of the order");
  const booked = [bought, ...(bought.uses ?? [])].flatMap(({ from = [] }) => from);
  const left = (order.fulfillments ?? [])
    .filter(({ cancelledAt, lines }) => !cancelledAt && lines.some((each) => each.line === line))
    .flatMap(
      ({ location, parts }) =>
        parts?.filter((part) => part.line === line) ?? (location ? { location } : booked),
    );
  return [...new Set(((fulfilled ?? bought.fulfilled) ? left : booked).map(({ location }) => location))];
}

/** Says where the units of each line go. `cancelled` has the units of each line that a cancellation takes back. */
function whereUnitsGo(order: Order, asked: RefundRequest, cancelled: readonly number[]): readonly string[] {
  const lines = asked.lines ?? cancelled.flatMap((quantity, line) => (quantity ? { line, quantity } : []));
  return lines.map((each) => {
    const {
      name,
      quantity,
      fulfilled = 0,
      unfulfilled,
    } = present(order.lines[each.line], "a line of the order");
    const isShipped = "fulfilled" in each ? each.fulfilled : fulfilled > 0;
    const all = isShipped ? fulfilled + returnedUnitsOfLine(order, each.line) : quantity;
    const places = asked.location ? [asked.location] : originsOf(order, each);
    // The order does not tell which of a line's units the market takes back.
    const isInDoubt = places.length > 1 && each.quantity < all;
    const origin = `${isInDoubt ? "one or more of " : ""}${places.join(" and ")}`;
    if (isInDoubt && isShipped && asked.lines && asked.restock !== false)
      throw new Error(
        `${name} left from ${places.join(" and ")}. Choose under “Restock” where the units go.`,
      );
    const except = asked.location && unfulfilled === undefined ? ", unless it is a download" : "";
    const back =
      order.type === "sell" ? "out of stock" : `back into stock${origin && ` at ${origin}`}${except}`;
    const lost = `written off${asked.missingAt ? ` at ${asked.missingAt}` : ""}`;
    return `${each.quantity} × ${name}: ${asked.restock === false ? lost : back}.`;
  });
}
