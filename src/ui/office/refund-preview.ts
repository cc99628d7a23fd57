/** Asks the market with a dry run what a return, refund, cancellation or correction will record. */
import { present } from "../../lib/assert.ts";
import {
  amountPaidForUnits,
  amountsPaidPerLine,
  type PricedLines,
  sum,
} from "../../market/money/allocation/line-shares.ts";
import { paymentParts } from "../../market/money/allocation/payment-parts.ts";
import type { Api, Office, Order } from "./office.ts";

export type RefundRow = Partial<Api["OrderReturn"] & Api["OrderRefund"]> &
  Readonly<{ kind: "return" | "refund" | "cancellation"; refundId: number; refundMinor: number }>;
/** The body of the request. Without `refundMinor`, the market proposes an amount. */
export type RefundRequest = Partial<
  Api["NewReturn"] & Pick<RefundRow, "refundId" | "line" | "reference"> & { of: string }
>;

const routes = { return: "return", refund: "refunds", cancellation: "cancel", correction: "refunds/correct" };
export type RefundAction = keyof typeof routes;

export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

export function toPricedLines({ lines, adjustments: shown = [], spreadsIncludedTax }: Order): PricedLines {
  const adjustments = shown.map(({ included, ...each }) => ({ ...each, ...(included && { included }) }));
  return { lines, details: { adjustments, ...(spreadsIncludedTax && { spreadsIncludedTax }) } };
}

export const returnedUnitsOfLine = ({ returns = [] }: Order, line: number): number =>
  sum(returns.flatMap(({ lines }) => lines.map((each) => (each.line === line ? each.quantity : 0))));

/** The order's returns, refunds and cancellation, oldest first. */
export function refundRows(order: Order): readonly RefundRow[] {
  const { cancelledAt: at, refundId, refundMinor, refundBreakdown: breakdown } = order;
  const rows = [
    ...(order.returns ?? []).map((each) => ({ ...each, kind: "return" })),
    ...(order.refunds ?? []).map((each) => ({ ...each, kind: "refund" })),
    {
      kind: "cancellation",
      at,
      refundId,
      refundMinor,
      breakdown,
      reversedAt: order.refundReversedAt,
      owedMinor: order.refundOwedMinor,
      correctedBy: order.refundCorrectedBy,
      paidElsewhere: order.refundPaidElsewhere,
    },
  ] as RefundRow[];
  return rows.filter((row) => row.refundId).sort((a, b) => a.refundId - b.refundId);
}

/** The refund as it was before all its corrections. */
export function originalOf(rows: readonly RefundRow[], row: RefundRow): RefundRow {
  const earlier = rows.find(({ refundId }) => refundId === row.corrects);
  return earlier ? originalOf(rows, earlier) : row;
}

/** The amount paid for the order minus all refunds, in the currency's smallest unit. */
export const netPayment = ({ totalMinor, grandTotalMinor = totalMinor, refundedMinor = 0 }: Order): number =>
  grandTotalMinor - refundedMinor;

interface RecordedRefund {
  readonly refundMinor: number;
  readonly breakdown: RefundRow["breakdown"];
  readonly paidElsewhere: RefundRow["paidElsewhere"];
  readonly overpaidMinor: number | undefined;
  readonly freedMinor: number | undefined;
}

/** Reads from a reply what its request has recorded. The cancellation of a sale to the shop has no refund of its own. */
export function recordedRefund(reply: Order): RecordedRefund {
  const rows = refundRows(reply);
  const [own, freed] = rows.slice(rows.at(-1)?.freedBy ? -2 : -1);
  return {
    refundMinor: own?.refundMinor ?? reply.totalMinor,
    breakdown: own?.breakdown,
    paidElsewhere: own?.paidElsewhere,
    overpaidMinor: own?.overpaidMinor,
    freedMinor: freed?.refundMinor,
  };
}

/** Names the parts of the payment that a refund has taken from, although it was meant for others. */
function otherPartsTaken(before: Order, after: Order, { of, line, lines }: RefundRequest): readonly string[] {
  const [priced, { breakdown }] = [toPricedLines(before), recordedRefund(after)];
  const shares = amountsPaidPerLine(priced);
  return paymentParts(priced).flatMap(({ kind, paid }, i) => {
    const isMeant =
      lines?.some((each) => each.line === i) ?? (i === (line ?? i) && [kind, "order"].includes(of ?? kind));
    if (isMeant || paid === 0) return [];
    if (kind !== "goods") return breakdown?.[`${kind}Minor`] ? `the ${kind}` : [];
    const [{ name, quantity }, returned] = [
      present(before.lines[i], "a line"),
      returnedUnitsOfLine(before, i),
    ];
    const untouched = Math.min(
      paid,
      amountPaidForUnits(shares[i] ?? 0, quantity, returned, quantity - returned),
    );
    return (after.returnableMinor?.[i] ?? untouched) < (before.returnableMinor?.[i] ?? untouched) ? name : [];
  });
}

export interface RefundPreview {
  readonly path: string;
  readonly body: RefundRequest;
  readonly order: Order;
  readonly balance: Order["balance"];
  readonly shown: RecordedRefund & {
    readonly defaultMinor: number;
    readonly remainingMinor: number;
    readonly owedMinor: number | undefined;
    readonly dropsDebt: boolean;
    readonly misallocated: NonNullable<Order["misallocated"]>;
    readonly beyond: readonly string[];
    readonly isReferenceUsed: boolean;
    readonly units: readonly string[];
  };
}

/** Reads the order afresh, and returns the request that records the result. Throws an error to show to the user. */
export async function previewRefund(
  { request, money }: Pick<Office, "request" | "money">,
  number: number,
  kind: RefundAction,
  asked: RefundRequest,
): Promise<RefundPreview> {
  const path = `orders/${number}/${routes[kind]}`;
  const dryRun = (body: object): Promise<Order> =>
    request<Order>("POST", `${path}?dryRun=true`, body).then(
      ({ data }) => data,
      (error) => {
        const { reason, available } = error.details ?? {};
        throw reason === "refund-too-large"
          ? new Error(`Only ${money(available)} is left to refund.`)
          : error;
      },
    );
  const { data: order } = await request<Order>("GET", `orders/${number}`);
  const after = await dryRun(asked);
  const recorded = recordedRefund(after);
  const byDefault =
    asked.lines && asked.refundMinor ? await dryRun({ ...asked, refundMinor: undefined }) : after;
  const kept = order.lines.map(({ quantity }, line) => quantity - returnedUnitsOfLine(order, line));
  return {
    path,
    // A return names its amount, so that it records the one that was shown.
    body: {
      ...asked,
      ...(kind === "return" && { refundMinor: recorded.refundMinor }),
    },
    order,
    balance: after.balance,
    shown: {
      ...recorded,
      defaultMinor: recordedRefund(byDefault).refundMinor,
      remainingMinor: order.type === "buy" ? netPayment(after) : 0,
      owedMinor: after.owedMinor,
      dropsDebt: kind !== "correction" && after.warnings !== undefined,
      misallocated: after.misallocated ?? [],
      beyond: otherPartsTaken(order, after, asked),
      isReferenceUsed:
        refundRows(after).filter(
          ({ reference, reversedAt }) => reference && !reversedAt && reference === asked.reference,
        ).length > 1,
      units: whereUnitsGo(order, asked, kind === "cancellation" ? kept : []),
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
    const except = asked.location && unfulfilled === undefined ? ", unless it is a download" : "";
    const back =
      order.type === "sell" ? "out of stock" : `back into stock${origin && ` at ${origin}`}${except}`;
    const lost = `written off${asked.missingAt ? ` at ${asked.missingAt}` : ""}`;
    return `${each.quantity} × ${name}: ${asked.restock === false ? lost : back}.`;
  });
}
