/**
 * Sends requests to front-ends, and records each operation with its start and end time in a history
 * (lab/check/history.ts). A write that gets no answer is retried at the next front-end with the same idempotency key.
 */

import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { BazaarClient } from "../../src/client/client.ts";
import { monotonicNs } from "../../src/client/clock.ts";
import { ClientFailure } from "../../src/client/failure.ts";
import { parseBody, parseItem, parseItems } from "../../src/client/parse.ts";
import type {
  CancelResult,
  Item,
  Order,
  OrderResult,
  Refused,
  ReplyFacts,
  Side,
} from "../../src/client/types.ts";
import { present } from "../../src/lib/assert.ts";
import { itemNameInUrl } from "../../src/market/values/names.ts";
import { type HistoryRecorder, openHistoryRecorder, type RecordedOperation } from "../shopper/recorder.ts";
import type { PipelinedAnswer } from "./pipelined-reader.ts";

/**
 * Timeouts for a write at one front-end. When the deadline passes without an answer, the write is retried at the next
 * front-end.
 */
const writeTimeouts = { attemptTimeoutMs: 1_000, deadlineMs: 1_500 } as const;
const giveUpAfterMs = 60_000;
/**
 * Timeouts for reads. A read is never retried at another front-end, because the test wants to see how a paused
 * front-end answers waiting reads when it resumes. The deadline is long enough to outlast several faults in a row.
 */
const readTimeouts = { attemptTimeoutMs: 5_000, deadlineMs: 60_000 } as const;
const errorsShownMax = 20;

export interface OperationRecorderOptions {
  /** Addresses of front-ends, at least one. */
  readonly urls: readonly string[];
  readonly resource: string;
  /** File for the history. */
  readonly file: string;
  /** The number that the next order will get. */
  readonly nextNumber: number;
}

/** One front-end, with separate HTTP clients for writes and for reads. */
export class Endpoint {
  readonly changes: BazaarClient;
  readonly reads: BazaarClient;
  readonly port: number;
  /** The number of answered reads for each value of the reply's `X-Cache` header. */
  readonly readCountsByCacheResult = new Map<string, number>();
  readonly #resource: string;

  constructor(url: string, resource: string) {
    this.port = Number(new URL(url).port);
    this.#resource = resource;
    this.changes = new BazaarClient({ url, resource, connections: 256, ...writeTimeouts });
    this.reads = new BazaarClient({ url, resource, connections: 256, ...readTimeouts });
  }

  itemPath(name: string): string {
    return `/${this.#resource}/${itemNameInUrl(name)}`;
  }

  listPath(topic: string): string {
    return `/${this.#resource}?topic=${encodeURIComponent(topic)}`;
  }

  close(): void {
    this.changes.close();
    this.reads.close();
  }
}

/** An order with one or more lines. */
export interface OrderRequest {
  readonly lines: readonly { readonly name: string; readonly quantity: number }[];
  readonly type: Side;
}

export interface PlacedOrder {
  readonly number: number;
  /** The order's side, items and quantities, in the format of a recorded history. */
  readonly facts: RecordedOrderFields;
}

type RecordedOrderFields = Pick<RecordedOperation, "item" | "side" | "quantity" | "lines">;
type ReadKind = "read" | "list" | "query";

const itemValues = ({ quantity, volume, priceMinor }: Item) => ({ quantity, volume, priceMinor });
const toListRows = (items: readonly Item[]) =>
  items.map((item) => ({ item: item.name, ...itemValues(item) }));

function recordedOrderFields(
  side: Side,
  lines: NonNullable<RecordedOperation["lines"]>,
): RecordedOrderFields {
  const [only, ...more] = lines;
  return more.length === 0 ? { side, item: only?.item, quantity: only?.quantity } : { side, lines };
}

/**
 * Converts the order in a reply into the fields that the history of operations records. For a single-line order, the
 * price is recorded in `value`.
 */
function answeredOrderFields({ side, lines }: Order): RecordedOrderFields & Pick<RecordedOperation, "value"> {
  const told = lines.map(({ name, quantity, priceMinor }) => ({ item: name, quantity, priceMinor }));
  const value = told.length === 1 ? { value: { priceMinor: told[0]?.priceMinor } } : {};
  return { ...recordedOrderFields(side, told), ...value };
}

/**
 * Converts a refusal into the fields that the history of operations records. If the order has several items, the reason
 * is omitted, because the reply does not say which item caused it.
 */
function refusalFields(
  { reason, available }: Refused,
  { lines = [] }: RecordedOrderFields,
): Partial<RecordedOperation> {
  const items = new Set(lines.map(({ item }) => item));
  if (items.size > 1) return {};
  const [item] = items;
  return {
    reason,
    ...(item !== undefined && { item }),
    ...(available !== undefined && { value: { quantity: available } }),
  };
}

export class OperationRecorder {
  /** The front-ends. This list is never empty. */
  readonly endpoints: readonly Endpoint[];
  readonly #recorder: HistoryRecorder;
  /** The time in nanoseconds at which each write was answered, including refused ones. */
  readonly writeAnswerTimesNs: number[] = [];
  readonly placedOrderNumbers: number[] = [];
  readonly errors: string[] = [];
  errorsTotal = 0;
  refused = 0;
  cancelled = 0;
  /** The number of answered reads of each kind. */
  readonly readCounts: Record<ReadKind, number> = { read: 0, list: 0, query: 0 };
  /** How often a write was retried at the next front-end. */
  resent = 0;
  replayed = 0;
  /** The number of the first order placed during this recording. */
  readonly firstNumber: number;
  /** One more than the highest order number acknowledged so far. */
  nextNumber: number;
  #ended = false;

  private constructor(endpoints: readonly Endpoint[], recorder: HistoryRecorder, nextNumber: number) {
    this.endpoints = endpoints;
    this.#recorder = recorder;
    this.firstNumber = nextNumber;
    this.nextNumber = nextNumber;
  }

  /** Starts the recording. From now on no other client may change the market. */
  static async start(options: OperationRecorderOptions): Promise<OperationRecorder> {
    const { urls, resource, file, nextNumber } = options;
    const endpoints = urls.map((url) => new Endpoint(url, resource));
    try {
      const items = await present(endpoints[0], "a front-end").reads.allItems();
      const recorder = await openHistoryRecorder(file, { complete: true, initial: toListRows(items) });
      return new OperationRecorder(endpoints, recorder, nextNumber);
    } catch (error) {
      for (const endpoint of endpoints) endpoint.close();
      throw error;
    }
  }

  /**
   * Looks up an item, records the read, and returns its log position and quantity. If there is no answer, it counts an
   * error and returns `undefined`.
   */
  async lookUpItem(
    client: number,
    endpoint: Endpoint,
    name: string,
  ): Promise<{ readonly position: number; readonly quantity: number } | undefined> {
    const result = await this.#read(
      { client, op: "read", item: name },
      endpoint,
      (reads) => reads.item(name),
      (answer) => (answer.kind === "found" ? { value: itemValues(answer.item) } : {}),
    );
    if (result?.kind === "missing")
      this.recordError(`the item ${name} should exist, but a look-up did not find it`);
    if (result?.kind !== "found") return undefined;
    return { position: result.facts.position ?? 0, quantity: result.item.quantity };
  }

  /** Lists the first page of a topic's items, or of all items, and records the result. */
  async list(client: number, endpoint: Endpoint, topic: string | undefined): Promise<void> {
    await this.#read(
      { client, op: "list" },
      endpoint,
      (reads) => reads.items(topic === undefined ? {} : { topic }),
      ({ items }) => ({ rows: toListRows(items) }),
    );
  }

  /** Queries an order by its number, records the result, and returns whether the order was found. */
  async query(client: number, endpoint: Endpoint, number: number): Promise<boolean> {
    const result = await this.#read(
      { client, op: "query", number },
      endpoint,
      (reads) => reads.orderByNumber(number),
      (answer) =>
        answer.kind === "found"
          ? { ...answeredOrderFields(answer.order), cancelled: answer.order.status === "cancelled" }
          : {},
    );
    return result?.kind === "found";
  }

  /**
   * Sends a read to one front-end and records its answer. If there is none, it counts an error and returns `undefined`.
   */
  async #read<Result extends { readonly facts: ReplyFacts }>(
    what: Pick<RecordedOperation, "client" | "item" | "number"> & { readonly op: ReadKind },
    endpoint: Endpoint,
    call: (reads: BazaarClient) => Promise<Result>,
    seen: (answer: Result) => Partial<RecordedOperation>,
  ): Promise<Result | undefined> {
    const start = monotonicNs();
    let answer: Result;
    try {
      answer = await call(endpoint.reads);
    } catch (error) {
      if (!(error instanceof ClientFailure)) throw error;
      this.recordError(error.message);
      return undefined;
    }
    this.#countRead(what.op, endpoint, answer.facts.cache);
    await this.#record({ ...what, ...seen(answer) }, start, answer.facts);
    return answer;
  }

  /**
   * Records the answer to a pipelined read. A 503 is ignored, because it honestly says that the front-end could not
   * answer in time.
   */
  recordPipelinedRead(
    client: number,
    endpoint: Endpoint,
    answer: PipelinedAnswer,
  ): Promise<unknown> | undefined {
    const { start, end, status, position, cache, body } = answer;
    if (status === 503) return undefined;
    if (status !== 200) throw new Error(`${answer.path} was answered ${status}: ${body}`);
    const at = { client, start, end, status, position };
    const { data } = parseBody(body);
    const op = Array.isArray(data) ? "list" : "read";
    this.#countRead(op, endpoint, cache);
    if (op === "list") return this.#recorder.add({ ...at, op, rows: toListRows(parseItems(data)) });
    const item = parseItem(data);
    return this.#recorder.add({ ...at, op, item: item.name, value: itemValues(item) });
  }

  /**
   * Places an order, trying `endpoint` first, and records it. Returns `undefined` if the order was refused or never
   * answered. Only a missing answer counts as an error.
   */
  async order(client: number, endpoint: Endpoint, request: OrderRequest): Promise<PlacedOrder | undefined> {
    const { lines, type } = request;
    const asked = recordedOrderFields(
      type,
      lines.map(({ name: item, quantity }) => ({ item, quantity })),
    );
    const [only, ...more] = lines;
    const sent = more.length > 0 || only === undefined ? request : { ...only, type };
    const order = await this.#sendWrite(endpoint, { client, op: "order", ...asked }, (changes, key) =>
      changes.order(sent, key),
    );
    if (order === undefined) return undefined;
    const { number } = order;
    this.nextNumber = Math.max(this.nextNumber, number + 1);
    this.placedOrderNumbers.push(number);
    const { value: _, ...facts } = answeredOrderFields(order);
    return { number, facts };
  }

  /** Cancels an order and records the result, which may be a refusal. */
  async cancel(client: number, endpoint: Endpoint, { number, facts }: PlacedOrder): Promise<void> {
    const what = { client, op: "cancel", number, ...facts } as const;
    const order = await this.#sendWrite(endpoint, what, (changes, key) => changes.cancelOrder(number, key));
    if (order !== undefined) this.cancelled++;
  }

  /**
   * Sends a write to `endpoint`, and then to each next front-end with the same idempotency key, until it is answered.
   * Returns the order from the answer, or `undefined` after a refusal or an error.
   */
  async #sendWrite(
    endpoint: Endpoint,
    what: Omit<RecordedOperation, "start" | "end" | "status">,
    call: (changes: BazaarClient, key: string) => Promise<OrderResult | CancelResult>,
  ): Promise<Order | undefined> {
    const asked = { ...what, key: randomBytes(16).toString("hex") };
    const began = monotonicNs();
    for (let at = endpoint; ; at = this.nextEndpoint(at)) {
      const start = monotonicNs();
      try {
        const result = await call(at.changes, asked.key);
        this.writeAnswerTimesNs.push(result.facts.endNs);
        if (result.facts.replayed) this.replayed++;
        if (result.kind === "refused") {
          if (what.op === "order") this.refused++;
          await this.#record({ ...asked, ...refusalFields(result, asked) }, start, result.facts);
          return undefined;
        }
        const { order } = result;
        await this.#record(
          { ...asked, number: order.number, ...answeredOrderFields(order) },
          start,
          result.facts,
        );
        return order;
      } catch (error) {
        if (!(error instanceof ClientFailure)) throw error;
        if (!error.definite) await this.add({ ...asked, start, end: monotonicNs(), status: null });
        const isOpen = error.code === "unreachable" || error.code === "outcome-unknown";
        if (!isOpen || monotonicNs() - began > giveUpAfterMs * 1e6) {
          this.recordError(error.message);
          return undefined;
        }
        this.resent++;
      }
    }
  }

  /**
   * Returns the front-end after `endpoint` in round-robin sequence, which is `endpoint` itself if there is only one.
   */
  nextEndpoint(endpoint: Endpoint): Endpoint {
    const next = (this.endpoints.indexOf(endpoint) + 1) % this.endpoints.length;
    return present(this.endpoints[next], "a front-end");
  }

  /** Add an operation to the history. */
  add(operation: RecordedOperation): Promise<unknown> | undefined {
    return this.#recorder.add(operation);
  }

  recordError(message: string): void {
    if (this.#ended) return;
    this.errorsTotal++;
    if (this.errors.length < errorsShownMax) this.errors.push(message);
  }

  /** Ends the recording: closes all connections, records unanswered writes as such, and closes the history file. */
  async end(): Promise<void> {
    this.#ended = true;
    for (const endpoint of this.endpoints) endpoint.close();
    await setImmediate();
    await this.#recorder.close();
  }

  #countRead(op: ReadKind, { readCountsByCacheResult: caches }: Endpoint, cache = "none"): void {
    this.readCounts[op]++;
    caches.set(cache, (caches.get(cache) ?? 0) + 1);
  }

  #record(
    what: Omit<RecordedOperation, "start" | "end" | "status">,
    start: number,
    { endNs: end, status, position }: ReplyFacts,
  ): Promise<unknown> | undefined {
    return this.#recorder.add({ ...what, start, end, status, position });
  }
}
