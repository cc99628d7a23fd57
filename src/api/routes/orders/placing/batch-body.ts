/**
 * Parses a batch's body, `{"orders":[…]}`, in parts. `JSON.parse` on the whole body would block the thread: for tens of
 * milliseconds with the largest batch, and for hundreds on a busy machine. Its whole result would also stay in memory
 * until the last order is processed.
 *
 * So the array in a large body is cut at the commas between its elements. If every part parses as a non-empty array,
 * the whole array is valid and has exactly these elements. A body of any other form, or with a syntax error anywhere,
 * is parsed as a whole, which reports the error.
 */

import { isUtf8 } from "node:buffer";
import { EncodedOrders } from "../../../../features/orders/encoded-orders.ts";
import type { OrderRequest } from "../../../../features/orders/order-request.ts";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import { TurnWorkBudget } from "../../../../market/values/work.ts";
import { parseJson } from "../../../http/request/json-body.ts";
import { JsonNestingChecker } from "../../../http/request/json-nesting.ts";
import { httpLimits } from "../../../http/request/limits.ts";
import type { Problem } from "../../../http/request/problem.ts";
import { readValue } from "../../../http/schemas/reader.ts";
import type { WithTicket } from "../../../services/waiting-room/ticket.ts";
import { batchBody, readOrderInBatch } from "./order-body.ts";
import { type OrderTraits, orderTraits } from "./place-order.ts";

export interface ParsedBatch extends OrderTraits {
  readonly orders: EncodedOrders;
}

/** Yields to the event loop. The parser awaits it after every millisecond or two of work. */
type YieldToEventLoop = () => Promise<void>;

/** Checks an order's waiting-room ticket, and returns the order to submit, or an error. */
type TicketChecker = (order: WithTicket<OrderRequest>) => OrderRequest | Problem;

const partBytesMin = 32 * 1024;

/** Parses a batch's body in parts. Each part but the last has at least `partBytes` bytes. */
export async function readBatchBody(
  bytes: Buffer,
  pause: YieldToEventLoop,
  admit: TicketChecker,
  partBytes: number = partBytesMin,
): Promise<ParsedBatch | Problem> {
  const inParts =
    bytes.length > partBytes
      ? await parseInParts(bytes, new BatchBuilder(pause, admit), partBytes)
      : undefined;
  if (inParts !== undefined) return inParts;
  const parsed = parseJson(bytes);
  const listed = "status" in parsed ? parsed : readValue(batchBody, parsed.body);
  if ("status" in listed) return listed;
  const batch = new BatchBuilder(pause, admit);
  return (await batch.add(listed.value.orders)) ?? batch;
}

class BatchBuilder implements ParsedBatch {
  readonly orders = new EncodedOrders();
  sells = false;
  hasAdjustments = false;
  readonly #eventLoopTurn = new TurnWorkBudget();
  readonly #pause: YieldToEventLoop;
  readonly #checkTicket: TicketChecker;

  constructor(pause: YieldToEventLoop, admit: TicketChecker) {
    this.#checkTicket = admit;
    this.#pause = pause;
  }

  /** Validates and adds these orders. Resolves to the error for the first invalid one, if any. */
  async add(members: readonly unknown[]): Promise<Problem | undefined> {
    for (const member of members) {
      const place = this.orders.count;
      const read = readOrderInBatch(member, place);
      if ("status" in read) return read;
      const order = this.#checkTicket(read);
      if ("status" in order) return { ...order, message: `orders[${place}]: ${order.message}` };
      const { sells, hasAdjustments } = orderTraits(order);
      this.sells ||= sells;
      this.hasAdjustments ||= hasAdjustments;
      if (this.#eventLoopTurn.shouldYieldAfter(this.orders.add(order))) await this.#pause();
    }
    return undefined;
  }
}

const ordersArrayStart = /^[ \t\r\n]*\{[ \t\r\n]*"orders"[ \t\r\n]*:[ \t\r\n]*\[/;
const ordersArrayEnd = /\][ \t\r\n]*\}[ \t\r\n]*$/;
/** The opening `{"orders":[` and the closing `]}` are searched for only within this many bytes of the body's ends. */
const edgeSearchBytes = 256;

/**
 * Parses the body part by part. Resolves to `undefined` if that is not possible, and the body must be parsed as a
 * whole.
 */
async function parseInParts(
  bytes: Buffer,
  batch: BatchBuilder,
  partBytes: number,
): Promise<ParsedBatch | Problem | undefined> {
  const [begin] = ordersArrayStart.exec(bytes.toString("latin1", 0, edgeSearchBytes)) ?? [];
  const [end] =
    ordersArrayEnd.exec(bytes.toString("latin1", Math.max(0, bytes.length - edgeSearchBytes))) ?? [];
  if (begin === undefined || end === undefined || !isUtf8(bytes)) return undefined;
  const nesting = new JsonNestingChecker(httpLimits.nesting);
  let from = begin.length;
  let isLast = false;
  for (let looked = partBytes; !isLast; looked += partBytes) {
    if (nesting.exceedsLimit(bytes.subarray(0, looked))) return undefined;
    isLast = looked >= bytes.length;
    const to = isLast ? bytes.length - end.length : nesting.lastBatchCommaOffset;
    // No order ends in the bytes that were just scanned, so keep scanning. An order can be longer than `partBytes`.
    if (to < from) continue;
    const members = parseArrayElements(bytes, from, to);
    if (members === undefined) return undefined;
    const problem = await batch.add(members);
    if (problem !== undefined) return problem;
    if (batch.orders.count > requestLimits.ordersPerBatch) return undefined;
    from = to + 1;
  }
  return batch;
}

/**
 * Parses the array elements between two byte offsets. Returns undefined if there are none, or the text is not valid
 * JSON.
 */
function parseArrayElements(bytes: Buffer, from: number, to: number): readonly unknown[] | undefined {
  try {
    const members = JSON.parse(`[${bytes.toString("utf8", from, to)}]`) as readonly unknown[];
    return members.length > 0 ? members : undefined;
  } catch {
    return undefined;
  }
}
