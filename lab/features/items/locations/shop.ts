/**
 * The linked items (bundles, variants, and items at several locations) of a simulated market, and the state that their
 * clients share. Stocks are small, so that they often run out.
 */
import type { Operation } from "../../../check/history.ts";
import type { LinkedAnswer, LinkedInitialState, RequestOf } from "../../../check/linked-history.ts";
import type { SimulationContext } from "../../../sim/market/simulated-feature.ts";
import {
  type BundleOrLocationRead,
  type BundleOrLocationWrite,
  type RequestTarget,
  sendRead,
  sendWriteUntilAnswered,
} from "./requests.ts";
import { type BundleOrLocationSituation, situationsReachedBy } from "./situations.ts";

export const initialLinkedState: LinkedInitialState = {
  locations: [
    { location: "default", sells: true },
    { location: "damaged", sells: false },
    { location: "north", sells: true },
  ],
  items: [
    { item: "Hall", priceMinor: 1_000, uses: {}, free: { default: 6, north: 8 } },
    { item: "Wine", priceMinor: 700, uses: {}, free: { default: 12 } },
    { item: "Seat", priceMinor: 2_000, product: "Concert", uses: { Hall: 1 } },
    { item: "Table", priceMinor: 7_000, product: "Concert", uses: { Hall: 2, Wine: 1 } },
    { item: "Box", priceMinor: 3_000, uses: { Wine: 2 }, free: { default: 3, north: 3, damaged: 1 } },
    { item: "Poster", priceMinor: 300, uses: {}, free: { default: 9 } },
    { item: "Air-41", priceMinor: 9_000, product: "Air", uses: {}, free: { default: 2, north: 5 } },
    { item: "Air-42", priceMinor: 9_500, product: "Air", uses: {}, free: { default: 6 } },
  ],
  limits: { Air: { maxPerOrder: 3, maxPerCustomer: 3 } },
};

export const itemNames = initialLinkedState.items.map(({ item }) => item);

export const itemReads: readonly BundleOrLocationRead[] = [
  ...itemNames.map((item): BundleOrLocationRead => ({ kind: "read", item })),
  ...["Concert", "Air"].map((product): BundleOrLocationRead => ({ kind: "read-product", product })),
];

/** Reads of bundles, whose available quantity depends on the stock of other items. */
const bundleReads: readonly BundleOrLocationRead[] = [
  { kind: "read", item: "Seat" },
  { kind: "read", item: "Table" },
  { kind: "read-product", product: "Concert" },
];

/**
 * Clients move at most this many units to the location "damaged". The value is the lowest `maxQuantity` of any
 * simulated market: a larger transfer would be rejected as malformed, and never reach the log.
 */
const damagedUnitsMax = 40;
/**
 * The ids of the clients of linked items start here, so that they do not collide with the ids of other simulated
 * clients.
 */
const firstLinkedClientId = 4_000_000;

export function createLinkedItemsContext({ clients, reached }: SimulationContext<BundleOrLocationSituation>) {
  const { http, schedule } = clients;
  /** The locations whose stock is for sale, as far as the clients know. */
  const sellingLocations = ["default", "north"];
  /** The ids of all holds that the clients have placed. */
  const holdIds: string[] = [];
  let damagedUnits = 0;
  let lastClientId = firstLinkedClientId;

  async function read(
    client: number,
    asked: BundleOrLocationRead,
    port?: number,
  ): Promise<(LinkedAnswer & { position: number }) | undefined> {
    const answer = await sendRead(clients, client, port ?? schedule.pick(clients.ports), asked);
    for (const situation of answer === undefined ? [] : situationsReachedBy(asked, answer))
      reached(situation);
    return answer;
  }

  function readAtAllFrontends(client: number, asked: BundleOrLocationRead): Promise<unknown> {
    return Promise.all(clients.ports.map((port) => read(client, asked, port)));
  }

  return {
    readAtAllFrontends,
    read,
    holdIds,
    sellingLocations,
    clients,

    /**
     * Runs one client, which calls `act` repeatedly, with a random pause between calls. Waiting for each call bounds the
     * number of concurrent writes that the linearizability checker must order.
     */
    async runClient(pauseMs: number, act: (client: number) => Promise<unknown>): Promise<void> {
      const client = ++lastClientId;
      for (;;) {
        await http.wait(schedule.random() * 2 * pauseMs);
        if (clients.isStopped) return;
        await act(client);
      }
    },

    /**
     * Sends a write, and reads an item at every front-end before and after it, so that a missed cache invalidation is
     * noticed. Resolves to `undefined` if the clients have stopped.
     */
    async write(
      client: number,
      change: BundleOrLocationWrite,
      subject?: RequestTarget,
    ): Promise<Operation | undefined> {
      if (clients.isStopped) return undefined;
      const asked = schedule.pick([...itemReads, ...bundleReads, ...bundleReads]);
      void readAtAllFrontends(client, asked);
      await clients.waitToRetry(schedule.random() * 10);
      const operation = await sendWriteUntilAnswered(clients, client, change, subject);
      for (const situation of situationsReachedBy(change, operation.linked?.answer ?? {})) reached(situation);
      if (operation.status === 200) void readAtAllFrontends(client, asked);
      return operation;
    },

    /**
     * Picks a customer's name. Only two customers shop in each ten-second period, so that they reach their purchase
     * limits.
     */
    drawCustomer(): string {
      return `fan-${Math.floor(schedule.now / 10_000) + schedule.between(1, 2)}`;
    },

    drawLines(items: readonly string[] = itemNames): RequestOf<"order">["lines"] {
      return Array.from({ length: schedule.between(1, 3) }, () => {
        return { item: schedule.pick(items), quantity: schedule.between(1, 2) };
      });
    },

    /** Chooses a location to receive up to `units` units of one item. */
    drawTargetLocation(units: number): string {
      if (damagedUnits + units >= damagedUnitsMax || schedule.chance(0.8))
        return schedule.pick(sellingLocations);
      damagedUnits += units;
      return "damaged";
    },
  };
}
export type LinkedItemsContext = ReturnType<typeof createLinkedItemsContext>;
