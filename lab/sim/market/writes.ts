/**
 * Builds the write requests of simulated clients. A `Write` defines the HTTP request, its record in the history, and
 * how to parse the reply.
 */

import { parseOrder } from "../../../src/client/parse.ts";
import type { Hold, Item, Order } from "../../../src/client/types.ts";
import { assert, present } from "../../../src/lib/assert.ts";
import type { Operation, OrderedLine } from "../../check/history.ts";
import type { Request } from "../modules/http.ts";
import type { ClientRequest } from "./clients.ts";
import type { OrderRequest, OrderRequestLine } from "./order-requests.ts";

export interface Write {
  /** The request as a history records it. */
  readonly asked: Omit<Operation, "client" | "start" | "end" | "status" | "key">;
  readonly request: ClientRequest;
  /**
   * Similar but different requests. The market must refuse each of them if it is sent with this write's idempotency
   * key.
   */
  readonly others: readonly ClientRequest[];
  /** Extracts, from the `data` of a 200 reply, the fields to record in the history of operations. */
  readonly told: (
    data: unknown,
    isReplayed: boolean,
  ) => Pick<Operation, "number" | "value" | "lines" | "hold" | "linked">;
  /**
   * Given an error reply, returns the fields to record in the history. By default, only the standard fields of a
   * refusal are recorded, such as its reason and item.
   */
  readonly refused?: (error: unknown) => Pick<Operation, "linked">;
}

export function jsonRequest(method: string, url: string, body: object): Request {
  return { method, url, headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
}

/** Builds the JSON body of an order request. */
export function orderRequestBody({ side: type, lines, short, reference }: OrderRequest): object {
  const [only] = lines as [OrderRequestLine];
  const guard = type === "buy" ? "maxPriceMinor" : "minPriceMinor";
  const askedLine = ({ by, item, quantity, limitMinor }: OrderRequestLine): object => ({
    ...(by ?? { name: item }),
    quantity,
    [guard]: limitMinor,
  });
  return { ...(short ? askedLine(only) : { lines: lines.map(askedLine) }), type, reference };
}

export function batchRequest(orderRequests: readonly OrderRequest[]): Request {
  return jsonRequest("POST", "/orders/batch", { orders: orderRequests.map(orderRequestBody) });
}

/** Orders that differ from this one in a single field. */
function orderVariants(orderRequest: OrderRequest): OrderRequest[] {
  const { lines, side, short } = orderRequest;
  const last = lines.at(-1) as OrderRequestLine;
  const changed = (line: OrderRequestLine): OrderRequest => ({
    ...orderRequest,
    lines: lines.with(-1, line),
  });
  const others: OrderRequest[] = [
    changed({ ...last, limitMinor: (last.limitMinor ?? 0) + 1 }),
    changed({ ...last, quantity: last.quantity + 1 }),
    { ...orderRequest, side: side === "buy" ? "sell" : "buy" },
    { ...orderRequest, reference: "another" },
  ];
  if (short) return others;
  return [
    ...others,
    { ...orderRequest, lines: [...lines, last] },
    ...(lines.length > 1 ? [{ ...orderRequest, lines: lines.slice(0, -1) }] : []),
  ];
}

/**
 * Converts an order's lines to the fields that the history records. A single line without a price limit becomes `item`
 * and `quantity` instead of `lines`.
 */
export function linesToHistoryFields(
  lines: readonly OrderedLine[],
): Pick<Operation, "item" | "quantity" | "lines" | "value"> {
  const [first, ...more] = lines as [OrderedLine];
  const { item, quantity, priceMinor, limitMinor } = first;
  if (more.length > 0 || limitMinor !== undefined) return { lines };
  return { item, quantity, ...(priceMinor !== undefined && { value: { priceMinor } }) };
}

/** Returns the lines of an order or hold in a reply, and asserts that they add up to its total. */
export function verifiedLines({ lines, totalMinor, ...which }: Order | Hold): OrderedLine[] {
  const total = lines.reduce((sum, { quantity, priceMinor }) => sum + quantity * priceMinor, 0);
  const name = "id" in which ? `hold ${which.id}` : `order ${which.number}`;
  assert(total === totalMinor, () => `${name} costs ${totalMinor}, and its lines ${total}`);
  return lines.map(({ name, quantity, priceMinor }) => ({ item: name, quantity, priceMinor }));
}

export function orderWrite(orderRequest: OrderRequest): Write {
  const request = (what: OrderRequest): Request => jsonRequest("POST", "/orders", orderRequestBody(what));
  const { side, reference } = orderRequest;
  const lines = orderRequest.lines.map(({ by: _, ...line }) => line);
  return {
    asked: { op: "order", side, ...linesToHistoryFields(lines) },
    request: request(orderRequest),
    others: [...orderVariants(orderRequest).map(request), batchRequest([orderRequest])],
    told: (data) => placedOrderFields(data, lines, reference),
  };
}

/** Asserts that the order or hold in a reply has the `asked` lines, and returns those with its prices, for the history. */
export function pricedLines(answer: Order | Hold, asked: readonly OrderedLine[]) {
  const shown = verifiedLines(answer);
  const isSame =
    shown.length === asked.length &&
    shown.every(({ item, quantity }, i) => item === asked[i]?.item && quantity === asked[i]?.quantity);
  assert(isSame, () => `the lines ${JSON.stringify(asked)} are shown as ${JSON.stringify(shown)}`);
  return linesToHistoryFields(asked.map((line, i) => ({ ...line, ...linePrice(shown[i]) })));
}

/** Also asserts that the order has the requested reference. */
export function placedOrderFields(
  data: unknown,
  asked: readonly OrderedLine[],
  reference: string | undefined,
) {
  const placed = parseOrder(data);
  assert(
    placed.reference === reference,
    () => `order ${placed.number} has the reference ${placed.reference}`,
  );
  return { number: placed.number, ...pricedLines(placed, asked) };
}

export function linePrice(line: OrderedLine | undefined): Pick<OrderedLine, "priceMinor"> {
  return { priceMinor: present(line?.priceMinor, "a line's price") };
}

/** The fields of an item that can change. */
export function mutableItemFields({ quantity, volume, priceMinor }: Item): Required<Operation>["value"] {
  return { quantity, volume, priceMinor };
}
