/**
 * An order replica of the published protocol: the other of the two places that an order changes. The replica that the
 * front-end has chosen as leader takes the stock from the catalog, assigns the next number, appends the order to its
 * own file, sends it to the other replicas and answers. It may die between any two of these steps, and nothing
 * repairs the partial result.
 *
 * UNSAFE on purpose: docs/course/published-protocol.md describes the faults.
 */
import { present } from "../../src/lib/assert.ts";
import { formatHash, HashSum, hash128 } from "../../src/lib/hash128.ts";
import type { CourseOrderConfig } from "../../src/protocol/course.ts";
import type { ProcessEvent, ProcessHost, RunningProcess } from "../../src/protocol/process.ts";
import { type CourseFiles, filesIn, readLines } from "./files.ts";
import { DialledLink, listen, waitUntilReachable } from "./link.ts";
import {
  type CourseOrder,
  type Handler,
  type Link,
  NoAnswer,
  type OrderRequest,
  type Reply,
  type Request,
  tryToAsk,
} from "./messages.ts";

const orderFile = "orders.log";
/** Maximum orders in one reply to a replica that catches up; it asks again. */
const missedMax = 10_000;
/** Shorter than the front-end's timeout for the whole order. */
const tradeWithinMs = 1_500;

export interface ReplicaParts {
  readonly id: number;
  readonly files: CourseFiles;
  readonly catalog: Link;
  /** The other replicas, by id. */
  readonly peers: ReadonlyMap<number, Link>;
  emit(event: ProcessEvent): void;
}

export class OrderReplica {
  readonly #parts: ReplicaParts;
  /** As in the file: a number may occur twice, or be missing. */
  readonly #orders: CourseOrder[] = [];
  readonly #hash = new HashSum();
  readonly #encoder = new TextEncoder();
  /** The number of the last order written, whoever assigned it. */
  #lastNumber = -1;
  #leader: number | undefined;

  constructor(parts: ReplicaParts) {
    this.#parts = parts;
  }

  /** Load the file, then ask the leader for later orders. */
  async load(): Promise<void> {
    const { lines, torn } = readLines<CourseOrder>(await this.#parts.files.read(orderFile));
    for (const order of lines) this.#keep(order);
    if (torn > 0) this.#parts.emit({ kind: "warning", message: `${torn} lines of ${orderFile} are torn` });
    await Promise.all([...this.#parts.peers.values()].map((peer) => this.#copyFrom(peer)));
  }

  readonly handle: Handler = async (request: Request): Promise<Reply> => {
    switch (request.kind) {
      case "ping":
        return { kind: "done" };
      case "leader-is":
        this.#follow(request.id);
        return { kind: "done" };
      case "trade":
        return await this.#trade(request.wish);
      case "record":
        await this.#append(request.order);
        return { kind: "done" };
      case "query": {
        const order = this.#orders.find(({ number }) => number === request.number);
        return order === undefined ? { kind: "none" } : { kind: "order", order };
      }
      case "missed":
        if (this.#leader !== this.#parts.id) return { kind: "none" };
        return { kind: "orders", orders: this.#after(request.after) };
      default:
        throw new NoAnswer(`an order replica does not ${request.kind}`);
    }
  };

  #after(number: number): readonly CourseOrder[] {
    return this.#orders.filter((order) => order.number > number).slice(0, missedMax);
  }

  get state() {
    return {
      state: this.#leader === this.#parts.id ? "leader" : "follower",
      ...(this.#leader !== undefined && { leader: this.#leader }),
      orders: this.#orders.length,
      // `check` compares replicas at equal positions: here the number of orders written.
      position: this.#orders.length,
      stateHash: formatHash(this.#hash.value()),
    } as const;
  }

  async #trade(wish: OrderRequest): Promise<Reply> {
    const traded = await this.#parts.catalog.ask({ kind: "trade", wish }, tradeWithinMs);
    if (traded.kind !== "item") return traded;
    // Until the append completes, the stock is taken but no order exists.
    const { id, name, priceMinor } = traded.item;
    const { side, quantity } = wish;
    const order = { number: this.#lastNumber + 1, id, name, side, quantity, priceMinor };
    await this.#append(order);
    // The client gets its answer although no other replica has the order yet.
    for (const peer of this.#parts.peers.values()) void tryToAsk(peer, { kind: "record", order });
    return { kind: "order", order };
  }

  /** Copy the orders after the last own number, if the peer leads. Whether earlier orders match is not checked. */
  async #copyFrom(peer: Link): Promise<void> {
    for (;;) {
      const missed = await tryToAsk(peer, { kind: "missed", after: this.#lastNumber });
      if (missed?.kind !== "orders" || missed.orders.length === 0) return;
      for (const order of missed.orders) await this.#append(order);
    }
  }

  async #append(order: CourseOrder): Promise<void> {
    this.#keep(order);
    await this.#parts.files.append(orderFile, JSON.stringify(order));
  }

  #keep(order: CourseOrder): void {
    this.#orders.push(order);
    this.#lastNumber = order.number;
    this.#hash.add(hash128(this.#encoder.encode(JSON.stringify(order))));
  }

  #follow(id: number): void {
    if (this.#leader === id) return;
    this.#leader = id;
    const state = id === this.#parts.id ? "leader" : "follower";
    this.#parts.emit({ kind: "state-changed", state, term: 0, leader: id });
  }
}

/**
 * Resolves when it has loaded its orders, copied later ones from a leader if there is one, and listens. Waits for the
 * catalog without a limit. Rejects with the operating system's error if the port is taken.
 */
export async function startCourseOrder(
  config: CourseOrderConfig,
  host: ProcessHost,
  files: CourseFiles = filesIn(config.directory),
): Promise<RunningProcess> {
  const { cluster, name, id, orders } = config;
  const hello = { cluster, role: "order", name, id } as const;
  const catalog = new DialledLink(config.catalog, hello);
  const others = orders.filter((other) => other.id !== id).sort((a, b) => b.id - a.id);
  const peers = new Map(others.map((other) => [other.id, new DialledLink(other, hello)]));
  const links = [catalog, ...peers.values()];
  const replica = new OrderReplica({ id, files, catalog, peers, emit: (event) => host.emit(event) });
  await waitUntilReachable(catalog);
  await replica.load();
  const own = present(
    orders.find((one) => one.id === id),
    "its own address",
  );
  const listener = await listen(own, cluster, () => ({
    handle: replica.handle,
    left: () => undefined,
  })).catch((error: unknown) => {
    for (const link of links) link.close();
    throw error;
  });
  return {
    status: () => ({ ...replica.state, rssBytes: process.memoryUsage.rss() }),
    stop: async () => {
      await listener.close();
      for (const link of links) link.close();
    },
  };
}
