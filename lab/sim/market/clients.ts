/**
 * What all clients of one simulated run share: their machine, what they know of the market, and the record of their
 * operations (lab/check/history.ts).
 */
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import { type Operation, placesOrder } from "../../check/history.ts";
import type { Schedule } from "../machines/schedule.ts";
import type { Outcome, Request } from "../modules/http.ts";
import type { Coverage } from "../world/coverage.ts";
import { createHttpClient, type HttpClient } from "../world/http-client.ts";
import type { SimCluster } from "./cluster.ts";
import { KnownItems } from "./order-requests.ts";

/** Each request gets one of these client timeouts at random. Some are much shorter than the front-end's own timeout. */
const timeoutsMs = [60, 400, 3_000, 11_000, 11_000] as const;
const maxWritesInFlight = 200;
/**
 * The share of requests that put their idempotency key in quotes. The market must treat both spellings as the same key.
 */
const quotedKeyChance = 0.2;

export interface ClientEvents {
  /** Called when the market has carried out or refused a request. */
  answered(operation: Operation): void;
  /** Called when a client sends a request with `orders` orders to the front-end on this port. */
  sent(port: number, orders: number): void;
}

/** A function that sends one attempt of a request, adding credentials if needed. */
export type Sender = (port: number, request: Request, timeoutMs: number) => Promise<Outcome>;

export interface ClientRequest extends Request {
  /** Overrides how this request is sent, for example with other credentials. The default is `Clients.sender`. */
  readonly sender?: Sender;
}

export class Clients {
  readonly http: HttpClient;
  readonly schedule: Schedule;
  readonly coverage: Coverage;
  /** Ports of the front-ends. */
  readonly ports: readonly number[];
  readonly items = new KnownItems();
  /** The recorded operations, ordered by end time. */
  readonly history: Operation[] = [];
  /** When orders were answered, in virtual milliseconds. */
  readonly answeredAt: number[] = [];
  /** Names of items that a client tried to add. */
  readonly addedItemNames = new Set<string>();
  /** The number of requests in flight. */
  #writesInFlight = 0;
  /** The number of requests that are waiting to be retried. */
  #pendingRetries = 0;
  /** One more than the highest order number that any client has seen. */
  nextOrderNumber = 0;
  readonly #market: MarketDefinition;
  readonly events: ClientEvents;
  #lastKeyNumber = 0;
  readonly #lastChangePositions = new Map<string, number>();
  /** Once this is set, clients start no new operations. */
  isStopped = false;
  /** The default function for sending requests. It adds no credentials. A feature's simulation may replace it. */
  sender: Sender = (port, request, timeoutMs) => this.http.request(port, request, timeoutMs);

  constructor({ schedule, coverage, definition, frontendPorts }: SimCluster, events: ClientEvents) {
    this.schedule = schedule;
    this.coverage = coverage;
    this.ports = frontendPorts;
    this.http = createHttpClient(schedule);
    this.#market = definition;
    this.events = events;
    for (const [i, { name, sku, priceMinor, quantity }] of definition.items.entries())
      this.items.add({ id: i + 1, name, sku, priceMinor, quantity });
  }

  newIdempotencyKey(): string {
    return `key-${++this.#lastKeyNumber}`;
  }

  /** Calls `act` about every `everyMs` milliseconds, until the clients are stopped. */
  repeat(everyMs: number, act: () => void): void {
    const { schedule, http } = this;
    schedule.runOn(http.machine, schedule.random() * 2 * everyMs, "timer", () => {
      if (this.isStopped) return;
      act();
      this.repeat(everyMs, act);
    });
  }

  /** Whether so many writes are in flight that no client should begin another. */
  get isBusy(): boolean {
    return this.#writesInFlight >= maxWritesInFlight;
  }

  itemPath(item: string): string {
    return `/${this.#market.resource}/${item}`;
  }

  /** The log position of the item's latest change that any client has seen, or `undefined` if there is none. */
  lastChangePosition(item: string): number | undefined {
    return this.#lastChangePositions.get(item);
  }

  request(port: number, { sender = this.sender, ...request }: ClientRequest): Promise<Outcome> {
    return sender(port, request, this.schedule.pick(timeoutsMs));
  }

  /**
   * Sends one attempt of a request, with the idempotency key `key`. Until the attempt ends, it counts as in flight for
   * `isBusy` and `isIdle`.
   */
  async send(port: number, request: ClientRequest, key?: string): Promise<Outcome> {
    const written = key !== undefined && this.schedule.chance(quotedKeyChance) ? `"${key}"` : key;
    const headers = { ...request.headers, ...(written !== undefined && { "idempotency-key": written }) };
    this.#writesInFlight++;
    const outcome = await this.request(port, { ...request, headers });
    this.#writesInFlight--;
    return outcome;
  }

  /** Waits `ms` milliseconds before a retry. Meanwhile, `isIdle` is false. */
  async waitToRetry(ms: number): Promise<void> {
    this.#pendingRetries++;
    await this.http.wait(ms);
    this.#pendingRetries--;
  }

  /** Whether no write is in flight, and none is waiting to be retried. */
  get isIdle(): boolean {
    return this.#writesInFlight === 0 && this.#pendingRetries === 0;
  }

  /** Add an operation to the history. */
  record(operation: Operation): void {
    this.history.push(operation);
    this.items.updateFromAnswer(operation);
    const { op, status, item, lines, position = null, value } = operation;
    if (op === "read" && (value?.quantity ?? 0) > (this.#market.maxQuantity ?? Number.POSITIVE_INFINITY))
      this.coverage.reached("a stock was above the market's maximum");
    if (status !== 200 || !changesItems(op) || position === null) return;
    for (const name of lines?.map((line) => line.item) ?? (item === undefined ? [] : [item]))
      this.#lastChangePositions.set(name, Math.max(position, this.#lastChangePositions.get(name) ?? 0));
  }

  /** Called when the market carried out or refused a request. */
  answered(operation: Operation): void {
    this.events.answered(operation);
    if (!placesOrder(operation)) return;
    this.answeredAt.push(this.schedule.now);
    if (operation.number !== undefined)
      this.nextOrderNumber = Math.max(this.nextOrderNumber, operation.number + 1);
  }
}

const changesItems = (op: Operation["op"]): boolean =>
  op !== "query" && op !== "query-hold" && op !== "extend-hold";
