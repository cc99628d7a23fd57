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

export type Shoppers = ReturnType<typeof createShoppers>;

export function createShoppers(clients: Clients, actions: readonly ShopperAction[]) {
  const { schedule, ports, items, coverage } = clients;
  const rankedActions = actions.toSorted((a, b) => a.rank - b.rank);
  let lastClientId = 0;

  function readSomething(client: number): void {
    const { nextOrderNumber: nextNumber } = clients;
    const port = schedule.pick(ports);
    const what = schedule.random();
    const item = (): string => pickItem(schedule, items).name;
    if (what < 0.05) readLists(client);
    else if (what < 0.2 && nextNumber > 0)
      void readOrder(clients, client, port, schedule.between(0, nextNumber));
    else if (what < 0.23) void readStaleItem(clients, port, item());
    else void readItem(clients, client, port, item());
  }

  /**
   * Lists items once or, sometimes, in a burst. A burst is followed by a write, which then happens while list requests
   * are still queued.
   */
  function readLists(client: number): void {
    const isBurst = schedule.chance(burstChances.lists);
    for (let i = isBurst ? schedule.between(3, 10) : 1; i > 0; i--)
      void readList(clients, client, schedule.pick(ports));
    if (isBurst) writeSomething(client);
  }

  function startCrossReader(client: number, everyMs: number): void {
    const from = schedule.pick(ports);
    const item = schedule.pick(items.all).name;
    let last = -1;
    const read = async (): Promise<void> => {
      const position = await readItem(clients, client, from, item);
      if (position === undefined || position === last) return;
      last = position;
      for (const port of ports) {
        if (port === from) continue;
        coverage.reached("a courier carried news");
        void readItem(clients, client, port, item);
      }
    };
    clients.repeat(everyMs, () => void read());
  }

  function writeSomething(client: number): void {
    if (clients.isBusy) return;
    let what = schedule.random();
    for (const action of rankedActions) {
      what -= action.chance;
      if (what < 0) return action.run(client);
    }
    sendRandomOrders(client);
  }

  function sendRandomOrders(client: number): void {
    const write = orderWrite(drawOrderRequest(schedule, items));
    for (let i = schedule.chance(burstChances.burst) ? schedule.between(5, 40) : 1; i > 0; i--) {
      const options = { client, write, key: schedule.chance(0.3) ? undefined : clients.newIdempotencyKey() };
      void writeUntilAnswered(clients, options);
    }
  }

  return {
    start(slowdown: number): void {
      const everyMs = slowdown * schedule.pick([100, 250, 600]);
      const readEveryMs = slowdown * schedule.pick([30, 60, 125, 300]);
      for (let i = schedule.between(1, 3); i > 0; i--) {
        const client = ++lastClientId;
        clients.repeat(everyMs, () => writeSomething(client));
      }
      for (let i = schedule.between(1, 3); i > 0; i--) {
        const client = ++lastClientId;
        clients.repeat(readEveryMs, () => readSomething(client));
      }
      for (let i = schedule.between(1, 2); i > 0; i--) startCrossReader(++lastClientId, readEveryMs);
    },

    /** Returns a new, unique client id. */
    newClientId(): number {
      return ++lastClientId;
    },

    /** Place one order and retry it until it is answered. */
    placeOrder(port: number, orderRequest: OrderRequest): Promise<Operation | undefined> {
      const [client, write, key] = [++lastClientId, orderWrite(orderRequest), clients.newIdempotencyKey()];
      return writeUntilAnswered(clients, { client, write, key, isRequired: true }, port);
    },
  };
}
