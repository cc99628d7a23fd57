/**
 * Sends the requests of one simulated client of `bazaar shop`. Each answer is timed, recorded and compared with earlier
 * answers. Failures are counted and never thrown, because the client continues as a real user would.
 */
import type { ClockNs } from "../../src/client/clock.ts";
import { ClientFailure } from "../../src/client/failure.ts";
import type { ReplyFacts, Side } from "../../src/client/types.ts";
import type { ShopOptions } from "./options.ts";
import type { OrderRequest, Reply, ReportedItem, ReportedOrder, ShopService } from "./port/service.ts";
import type { HistoryRecorder, RecordedOperation } from "./recorder.ts";
import { failureText, formatElapsed, formatExchange, replaceControlCharacters } from "./reply-text.ts";
import type { SilenceWatch } from "./silence-watch.ts";
import type { Mismatch, RequestKind, ShopTally } from "./tally.ts";
import {
  type AcknowledgedOrder,
  expectedConfirmation,
  findDifferingFields,
  withoutStatus,
} from "./verify.ts";

/** State shared by all clients of a run. */
export interface ShopRunContext {
  readonly options: ShopOptions;
  readonly service: ShopService;
  /** The items to shop for, by name, in their initial state. */
  readonly items: ReadonlyMap<string, ReportedItem>;
  readonly tally: ShopTally;
  readonly clock: ClockNs;
  readonly recorder: HistoryRecorder | undefined;
  readonly watch?: SilenceWatch | undefined;
  readonly newKey: () => string;
  /** For each item, the highest log position that any client has seen in a completed answer. */
  readonly seen: Map<string, number>;
  /** The only order side (buy or sell) that the market accepts, once that is known; otherwise `undefined`. */
  oneSide: Side | undefined;
}

/** The recorded fields of an operation, without client, times and status. */
type OperationFields = Omit<RecordedOperation, "client" | "start" | "end" | "status" | "position">;

const requestNames = { lookup: "look-ups", search: "searches", order: "orders", query: "order queries" };

export function createCheckedClient(shop: ShopRunContext, client: number) {
  const { options, service, items, tally, clock, recorder, watch, newKey, seen } = shop;
  /** The first answer that found the order of `queryGivenOrder`. */
  let givenOrder: ReportedOrder | undefined;

  /** Checks the law "stock is never negative", which holds for every API and whoever else is ordering. */
  function checkStock(name: string, quantity: number): void {
    if (quantity < 0)
      reportMismatch(
        "negative-stock",
        `stock must never be negative, but item ${name} is oversold`,
        "0 or more",
        quantity,
      );
  }

  function compareOrder(number: number, known: ReportedOrder, reported: ReportedOrder): void {
    const differences = findDifferingFields(known, reported);
    for (const { fact, expected, got } of differences)
      reportMismatch("own-order", `order ${number}: ${fact}`, expected, got, number);
    if (differences.length > 0) return;
    trace(() => {
      const compared = ["number", "name", "side", "quantity"].filter(
        (fact) => fact in known && fact in reported,
      );
      return `order ${number} matches: ${JSON.stringify(reported, compared)}`;
    });
  }

  function trace(line: () => string): void {
    options.trace?.(replaceControlCharacters(`client ${client}: ${line()}`));
  }

  function recordRefusal(reason: string, side: Side): void {
    tally.recordRefusal(reason);
    if (reason === "side-not-allowed") shop.oneSide = side === "buy" ? "sell" : "buy";
  }

  /**
   * Runs and times `call`. The answer's `record` appends `asked` to the history, with the given fields. After a
   * `ClientFailure`, this resolves to `undefined`, and records `asked` as unanswered, so that `verify` can count it.
   */
  async function ask<T extends Reply>(
    kind: RequestKind,
    description: string,
    asked: OperationFields | undefined,
    call: () => Promise<T>,
  ) {
    const start = clock();
    const add = (told: Pick<RecordedOperation, "end" | "status">) =>
      asked && recorder?.add({ client, ...asked, start, ...told });
    try {
      const answer = await (watch?.track(requestNames[kind], asked?.item, call) ?? call());
      const { startNs, endNs: end, status, position } = answer.facts;
      trace(() => formatAnswer(description, answer));
      tally.latencies[kind].record(end - startNs);
      return {
        ...answer,
        record: (told?: Partial<OperationFields>) => add({ ...told, ...{ end, status, position } }),
      };
    } catch (error) {
      if (!(error instanceof ClientFailure)) throw error;
      const [why, end] = [describe(error), clock()];
      trace(() => `${description} failed: ${why} (${formatElapsed({ startNs: start, endNs: end })})`);
      const isOrder = asked?.op === "order";
      if (!isOrder || noteFailedOrder(asked, error)) tally.recordError(`client ${client}: ${why}`);
      if (!isOrder || !error.definite) await add({ end, status: null });
      return undefined;
    }
  }

  /** Counts an order's outcome as unknown, unless it certainly had no effect. Returns whether the failure is an error. */
  function noteFailedOrder(
    { item: name = "", side = "buy", quantity = 0 }: OperationFields,
    failure: ClientFailure,
  ): boolean {
    options.onOrder?.({ name, side, quantity, outcome: failure.definite ? "refused" : "unknown" });
    if (failure.definite) return true;
    tally.counts.ordersUnknown++;
    tally.counts.firstUnknown ??= describe(failure);
    // An unknown outcome is not counted as an error if the service has no idempotency keys, because the client then
    // cannot retry the order safely.
    return service.keyed || failure.code !== "outcome-unknown";
  }

  function describe(failure: ClientFailure): string {
    return failure.code === "closed" ? "shop gave up before the answer came" : failureText(failure);
  }

  function checkNotStale(name: string, floor: number, position: number | undefined): void {
    if (position === undefined || floor === 0) return;
    tally.counts.positionsCompared++;
    if (position >= floor) return;
    reportMismatch("backward-read", `${name} is shown at an older position than before`, floor, position);
  }

  function recordSeenPosition(name: string, { position }: ReplyFacts): void {
    if (position !== undefined && position > (seen.get(name) ?? 0)) seen.set(name, position);
  }

  function reportMismatch(
    what: Mismatch["what"],
    message: string,
    expected: unknown,
    got: unknown,
    orderNumber?: number,
  ): void {
    trace(() => `WRONG: ${message}; expected ${JSON.stringify(expected)}, got ${JSON.stringify(got)}`);
    const order = orderNumber === undefined ? {} : { orderNumber };
    tally.recordMismatch({ client, what, message, expected, got, ...order });
  }

  return {
    checkStock,

    /** Read an item. Returns `undefined` if there was no usable answer. */
    async lookUp(name: string): Promise<ReportedItem | undefined> {
      const floor = seen.get(name) ?? 0;
      const answer = await ask("lookup", `look up ${name}`, { op: "read", item: name }, () =>
        service.item(name),
      );
      if (answer === undefined) return undefined;
      const { facts, record } = answer;
      if (answer.kind === "missing") {
        await record();
        reportMismatch("wrong-answer", `the listed item ${name} is not found`, name, answer.quoted);
        return undefined;
      }
      const { item } = answer;
      await record({ value: itemValues(item) });
      checkStock(name, item.quantity);
      checkNotStale(name, floor, facts.position);
      recordSeenPosition(name, facts);
      return item;
    },

    /**
     * Searches for items similar to `item`. Checks that `item` is among the results, and that no result shows an older
     * state than an earlier answer did.
     */
    async search(item: ReportedItem): Promise<void> {
      const { search } = service;
      if (search === undefined) return;
      const floors = new Map(seen);
      const description = `search for ${item.topic ?? item.name}`;
      const answer = await ask("search", description, { op: "list" }, () => search(item));
      if (answer === undefined) return;
      const { facts, items, complete, record } = answer;
      await record({ rows: items.map((row) => ({ item: row.name, ...itemValues(row) })) });
      if (complete && !items.some(({ name }) => name === item.name)) {
        reportMismatch("wrong-answer", `a search does not find ${item.name}`, item.name, undefined);
      }
      for (const { name, topic, quantity } of items) {
        checkStock(name, quantity);
        checkNotStale(name, floors.get(name) ?? 0, facts.position);
        if (item.topic !== undefined && topic !== item.topic) {
          reportMismatch("wrong-answer", `a search for a topic finds ${name}`, item.topic, topic);
        }
      }
    },

    /**
     * Places an order and checks its confirmation. Returns the order if it was placed and got a number, by which it can
     * be queried later.
     */
    async order(request: OrderRequest): Promise<AcknowledgedOrder | undefined> {
      const { name, quantity, type: side } = request;
      const key = newKey();
      const asked = { op: "order", item: name, side, quantity, ...(service.keyed && { key }) } as const;
      tally.counts.ordersInFlight++;
      const answer = await ask("order", `${side} ${quantity} ${name}`, asked, () =>
        service.order(request, key),
      );
      tally.counts.ordersInFlight--;
      if (answer === undefined) return undefined;
      const { facts, record } = answer;
      if (answer.kind === "refused") {
        const { reason, available } = answer;
        if (available !== undefined) checkStock(name, available);
        recordRefusal(reason, side);
        options.onOrder?.({ name, side, quantity, outcome: "refused" });
        tally.counts.firstRefusal ??= answer.quoted;
        const value = available === undefined ? {} : { value: { quantity: available } };
        await record({ reason, ...value });
        return undefined;
      }
      const { order } = answer;
      const { number, priceMinor } = order;
      tally.recordPlacedOrder(facts.endNs);
      options.onOrder?.({ name, side, quantity, outcome: "confirmed", number });
      if (facts.replayed) tally.counts.ordersReplayed++;
      const expected = expectedConfirmation(request, items.get(name), order);
      if (Object.keys(expected).some((fact) => fact in order)) tally.counts.confirmationsCompared++;
      for (const { fact, expected: wished, got } of findDifferingFields(expected, order)) {
        reportMismatch("wrong-answer", `order ${number ?? ""}: ${fact}`, wished, got, number);
      }
      await record({ number, value: { priceMinor } });
      recordSeenPosition(name, facts);
      if (number === undefined) return undefined;
      if (!tally.recordOrderNumber(number))
        reportMismatch(
          "own-order",
          `order ${number}: an earlier order has this number`,
          "a new number",
          number,
          number,
        );
      return { ...expected, ...order, number, ...positionField(facts) };
    },

    /** Query one of this client's orders and compare it with its confirmation. Returns false if there was no answer. */
    async verifyOrder(own: AcknowledgedOrder): Promise<boolean> {
      const { query } = service;
      if (query === undefined) return true;
      const { number } = own;
      const answer = await ask("query", `query order ${number}`, { op: "query", number }, () =>
        query(number),
      );
      if (answer === undefined) return false;
      const { facts, record } = answer;
      tally.counts.ordersVerified++;
      if (answer.kind === "missing") {
        reportMismatch("own-order", `order ${number} is lost`, own, answer.quoted, number);
        await record();
        return true;
      }
      const { order } = answer;
      const { name, side = own.side, quantity = own.quantity, priceMinor, status } = order;
      const cancelled = status === undefined ? undefined : status === "cancelled";
      await record({ item: name, side, quantity, cancelled, value: { priceMinor } });
      const told = cancelled === true ? withoutStatus(order) : { ...order, ...positionField(facts) };
      compareOrder(number, own, told);
      return true;
    },

    /** Queries an order that anybody may have placed. It need not exist, but once found it must stay as it is. */
    async queryGivenOrder(number: number): Promise<void> {
      const { query } = service;
      if (query === undefined) return;
      const answer = await ask("query", `query order ${number}`, undefined, () => query(number));
      if (answer === undefined) return;
      tally.givenOrder[answer.kind]++;
      const first = givenOrder;
      if (answer.kind === "found") {
        compareOrder(number, first ?? { number }, answer.order);
        givenOrder ??= withoutStatus(answer.order);
      } else if (first !== undefined)
        reportMismatch("own-order", `order ${number} is lost`, first, answer.quoted, number);
    },
  };
}

/** Bazaar's typed client does not expose its HTTP messages, so its answers are shown as parsed. */
function formatAnswer(request: string, { facts, exchange, ...parsed }: Reply): string {
  const text =
    exchange?.() ?? formatExchange(request, { status: facts.status, body: JSON.stringify(parsed) });
  return `${text} (${formatElapsed(facts)}${facts.attempts > 1 ? `, ${facts.attempts} attempts` : ""})`;
}

function itemValues({ quantity, volume, priceMinor }: ReportedItem) {
  return { quantity, volume, priceMinor };
}

/**
 * Returns a reply's log position as an optional field for the recorded history. All replies about one order report the
 * same position, until the order is cancelled.
 */
function positionField({ position }: ReplyFacts): { readonly position?: number } {
  return position === undefined ? {} : { position };
}
