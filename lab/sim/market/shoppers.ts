/**
 * The simulated clients that every run has. They order and read through any front-end. *Cross readers* poll an item at
 * one front-end until it changes, and then at once read it at all others, often before the order that changed it is
 * answered. Writers sometimes perform a feature's action, such as a cancellation, instead of an order.
 */
import type { Operation } from "../../check/history.ts";
import type { Clients } from "./clients.ts";
import { drawOrderRequest, type OrderRequest, pickItem } from "./order-requests.ts";
import { readItem, readList, readOrder, readStaleItem } from "./reads.ts";
import { writeUntilAnswered } from "./retried-write.ts";
import type { ShopperAction } from "./simulated-feature.ts";
import { orderWrite } from "./writes.ts";

/** The probabilities that a client sends a burst of orders, or a burst of list requests, instead of just one. */
const burstChances = { burst: 0.03, lists: 0.3 } as const;

export class Shoppers {
  readonly #clients: Clients;
  readonly #actions: readonly ShopperAction[];
  #lastClientId = 0;

  constructor(clients: Clients, actions: readonly ShopperAction[]) {
    this.#clients = clients;
    this.#actions = actions.toSorted((a, b) => a.rank - b.rank);
  }

  start(slowdown: number): void {
    const { schedule } = this.#clients;
    const everyMs = slowdown * schedule.pick([100, 250, 600]);
    const readEveryMs = slowdown * schedule.pick([30, 60, 125, 300]);
    for (let i = schedule.between(1, 3); i > 0; i--) {
      const client = ++this.#lastClientId;
      this.#clients.repeat(everyMs, () => this.#writeSomething(client));
    }
    for (let i = schedule.between(1, 3); i > 0; i--) {
      const client = ++this.#lastClientId;
      this.#clients.repeat(readEveryMs, () => this.#readSomething(client));
    }
    for (let i = schedule.between(1, 2); i > 0; i--)
      this.#startCrossReader(++this.#lastClientId, readEveryMs);
  }

  /** Returns a new, unique client id. */
  newClientId(): number {
    return ++this.#lastClientId;
  }

  /** Place one order and retry it until it is answered. */
  placeOrder(port: number, orderRequest: OrderRequest): Promise<Operation | undefined> {
    const options = {
      client: ++this.#lastClientId,
      write: orderWrite(orderRequest),
      key: this.#clients.newIdempotencyKey(),
    };
    return writeUntilAnswered(this.#clients, { ...options, isRequired: true }, port);
  }

  #readSomething(client: number): void {
    const { schedule, nextOrderNumber: nextNumber } = this.#clients;
    const port = schedule.pick(this.#clients.ports);
    const what = schedule.random();
    const item = (): string => pickItem(schedule, this.#clients.items).name;
    if (what < 0.05) this.#readLists(client);
    else if (what < 0.2 && nextNumber > 0)
      void readOrder(this.#clients, client, port, schedule.between(0, nextNumber));
    else if (what < 0.23) void readStaleItem(this.#clients, port, item());
    else void readItem(this.#clients, client, port, item());
  }

  /**
   * Lists items once or, sometimes, in a burst. A burst is followed by a write, which then happens while list requests
   * are still queued.
   */
  #readLists(client: number): void {
    const { schedule } = this.#clients;
    const isBurst = schedule.chance(burstChances.lists);
    for (let i = isBurst ? schedule.between(3, 10) : 1; i > 0; i--)
      void readList(this.#clients, client, schedule.pick(this.#clients.ports));
    if (isBurst) this.#writeSomething(client);
  }

  #startCrossReader(client: number, everyMs: number): void {
    const { schedule, ports, coverage } = this.#clients;
    const from = schedule.pick(ports);
    const item = schedule.pick(this.#clients.items.all).name;
    let last = -1;
    const read = async (): Promise<void> => {
      const position = await readItem(this.#clients, client, from, item);
      if (position === undefined || position === last) return;
      last = position;
      for (const port of ports) {
        if (port === from) continue;
        coverage.reached("a courier carried news");
        void readItem(this.#clients, client, port, item);
      }
    };
    this.#clients.repeat(everyMs, () => void read());
  }

  #writeSomething(client: number): void {
    const { schedule, isBusy } = this.#clients;
    if (isBusy) return;
    let what = schedule.random();
    for (const action of this.#actions) {
      what -= action.chance;
      if (what < 0) return action.run(client);
    }
    this.#sendRandomOrders(client);
  }

  #sendRandomOrders(client: number): void {
    const clients = this.#clients;
    const { schedule, items, ports } = clients;
    const write = orderWrite(drawOrderRequest(schedule, items));
    for (let i = schedule.chance(burstChances.burst) ? schedule.between(5, 40) : 1; i > 0; i--) {
      const options = { client, write, key: schedule.chance(0.3) ? undefined : clients.newIdempotencyKey() };
      void writeUntilAnswered(clients, options, schedule.pick(ports));
    }
  }
}
