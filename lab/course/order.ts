/**
 * An order replica of the published protocol. The replica that the front-end has chosen as leader handles an order in
 * these steps: it takes the stock from the catalog, assigns the next number, appends the order to its own file, sends
 * it to each other replica, waits for their answers, and then answers the front-end. Asterix's design assumes that the
 * leader does not die before it has notified all replicas. If it does, nothing repairs the partial result.
 *
 * UNSAFE on purpose: docs/course/published-protocol.md describes the faults.
 */
import { formatHash, HashSum, hash128 } from "../../src/lib/hash128.ts";
import type { ProcessEvent } from "../../src/protocol/process.ts";
import { type CourseFiles, parseJsonLines } from "./files.ts";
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
/** The maximum number of orders in one catch-up reply. The replica then asks for more. */
const catchUpOrdersMax = 10_000;
/** The timeout for the catalog's answer. It is shorter than the front-end's timeout for the whole order. */
const tradeTimeoutMs = 1_500;
/**
 * The total time for sending an order to all followers, divided equally among them. The limit keeps unresponsive
 * followers from stalling a healthy leader so long that the front-end gives up on it.
 */
const replicationTimeoutMs = 1_000;

export interface ReplicaDependencies {
  readonly id: number;
  readonly files: CourseFiles;
  readonly catalog: Link;
  /** The other replicas by id, the highest first. */
  readonly peers: ReadonlyMap<number, Link>;
  emit(event: ProcessEvent): void;
}

export class OrderReplica {
  readonly #dependencies: ReplicaDependencies;
  /** The orders, keyed by number, in the order of the file. Numbers may be missing. */
  readonly #orders = new Map<number, CourseOrder>();
  readonly #hash = new HashSum();
  readonly #encoder = new TextEncoder();
  /** The highest order number in this replica's log, whichever leader assigned it. */
  #lastOrderNumber = -1;
  #leader: number | undefined;
  readonly #caughtUp = Promise.withResolvers<void>();
  /**
   * The order requests in progress, each with its order number once it has one. The simulator reads this map to kill a
   * leader in the middle of an order.
   */
  readonly executing = new Map<OrderRequest, number | undefined>();

  constructor(parts: ReplicaDependencies) {
    this.#dependencies = parts;
  }

  /**
   * Loads the order log, then asks the other replicas for later orders. Peers must already be able to call `handle`, so
   * that this replica misses no order meanwhile. (Asterix achieves that by locking the leader's file.)
   */
  async load(): Promise<void> {
    const { lines, torn } = parseJsonLines<CourseOrder>(await this.#dependencies.files.read(orderFile));
    for (const order of lines) this.#addOrderIfNew(order);
    if (torn > 0) {
      this.#dependencies.emit({ kind: "warning", message: `${torn} lines of ${orderFile} are torn` });
      // End the incomplete line, so that the next order is written on a line of its own.
      await this.#dependencies.files.append(orderFile, "");
    }
    await this.#catchUp();
    this.#caughtUp.resolve();
  }

  readonly handle: Handler = async (request: Request): Promise<Reply> => {
    // Catch-up requests are answered even while this replica is catching up. Otherwise, replicas that start together
    // would wait for each other.
    if (request.kind !== "missed") await this.#caughtUp.promise;
    switch (request.kind) {
      case "ping":
        return { kind: "done" };
      case "leader-is":
        this.#setLeader(request.id);
        return { kind: "done" };
      case "trade":
        // The front-end sends trades only to the leader. So a replica that has restarted and knows no leader takes
        // itself to be the leader.
        this.#setLeader(this.#leader ?? this.#dependencies.id);
        return await this.#trade(request.wish).finally(() => this.executing.delete(request.wish));
      case "record":
        await this.#append(request.order);
        return { kind: "done" };
      case "query": {
        const order = this.#orders.get(request.number);
        return order === undefined ? { kind: "none" } : { kind: "order", order };
      }
      case "missed":
        return { kind: "orders", orders: this.#ordersAfter(request.after) };
      default:
        throw new NoAnswer(`an order replica does not handle ${request.kind} requests`);
    }
  };

  #ordersAfter(number: number): readonly CourseOrder[] {
    return [...this.#orders.values()].filter((order) => order.number > number).slice(0, catchUpOrdersMax);
  }

  get state() {
    return {
      state: this.#leader === this.#dependencies.id ? "leader" : "follower",
      ...(this.#leader !== undefined && { leader: this.#leader }),
      orders: this.#orders.size,
      // `bazaar check` compares replicas that report the same position. This protocol uses the number of stored orders
      // as its position.
      position: this.#orders.size,
      stateHash: formatHash(this.#hash.value()),
    } as const;
  }

  async #trade(wish: OrderRequest): Promise<Reply> {
    this.executing.set(wish, undefined);
    const traded = await tryToAsk(this.#dependencies.catalog, { kind: "trade", wish }, tradeTimeoutMs);
    if (traded?.kind !== "item") return traded ?? { kind: "none" };
    // The catalog has now deducted the stock, but the order does not exist until it is appended to this replica's file
    // below.
    const { id, priceMinor } = traded.item;
    const order = { number: this.#lastOrderNumber + 1, id, ...wish, priceMinor };
    this.executing.set(wish, order.number);
    await this.#append(order);
    if (this.#leader === this.#dependencies.id) await this.#replicate(order);
    return { kind: "order", order };
  }

  /**
   * Sends the order to one follower after the other, and waits for each answer, as asterix's published output shows.
   * The leader skips a follower that does not answer. So a single replica can take orders, and so can a leader that is
   * cut off from the others.
   */
  async #replicate(order: CourseOrder): Promise<void> {
    const { peers } = this.#dependencies;
    for (const peer of peers.values())
      await tryToAsk(peer, { kind: "record", order }, replicationTimeoutMs / peers.size);
  }

  /** Copies from the peers the orders after this replica's last number. It does not check whether earlier orders match. */
  async #catchUp(): Promise<void> {
    for (const peer of this.#dependencies.peers.values()) {
      let orders: readonly CourseOrder[];
      do {
        const reply = await tryToAsk(peer, { kind: "missed", after: this.#lastOrderNumber });
        orders = reply?.kind === "orders" ? reply.orders : [];
        for (const order of orders) await this.#append(order);
      } while (orders.length === catchUpOrdersMax);
    }
  }

  async #append(order: CourseOrder): Promise<void> {
    if (this.#addOrderIfNew(order)) await this.#dependencies.files.append(orderFile, JSON.stringify(order));
  }

  /**
   * Adds the order to the in-memory state. Returns false if its number is already taken: as in asterix's source, the
   * order is then ignored, even if it differs from the stored one.
   */
  #addOrderIfNew(order: CourseOrder): boolean {
    if (this.#orders.has(order.number)) return false;
    this.#orders.set(order.number, order);
    this.#lastOrderNumber = Math.max(this.#lastOrderNumber, order.number);
    this.#hash.add(hash128(this.#encoder.encode(JSON.stringify(order))));
    return true;
  }

  #setLeader(id: number): void {
    if (this.#leader === id) return;
    this.#leader = id;
    const state = id === this.#dependencies.id ? "leader" : "follower";
    this.#dependencies.emit({ kind: "state-changed", state, term: 0, leader: id });
  }
}
