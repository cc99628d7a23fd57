/**
 * The linked items (bundles, variants, and items at several locations) of a simulated market, and the state that their
 * clients share. Stocks are small, so that they often run out.
 */
import type { Operation } from "../../../check/history.ts";
import type { LinkedAnswer, LinkedInitialState, RequestOf } from "../../../check/linked-history.ts";
import type { Clients } from "../../../sim/market/clients.ts";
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

export class LinkedItemsContext {
  readonly clients: Clients;
  /** The locations whose stock is for sale, as far as the clients know. */
  readonly sellingLocations = ["default", "north"];
  /** The ids of all holds that the clients have placed. */
  readonly holdIds: string[] = [];
  readonly #reportSituation: SimulationContext<BundleOrLocationSituation>["reached"];
  #damagedUnits = 0;
  #lastClientId = firstLinkedClientId;

  constructor({ clients, reached }: SimulationContext<BundleOrLocationSituation>) {
    this.clients = clients;
    this.#reportSituation = reached;
  }

  /**
   * Runs one client, which calls `act` repeatedly, with a random pause between calls. Waiting for each call bounds the
   * number of concurrent writes that the linearizability checker must order.
   */
  async runClient(pauseMs: number, act: (client: number) => Promise<unknown>): Promise<void> {
    const { http, schedule } = this.clients;
    const client = ++this.#lastClientId;
    for (;;) {
      await http.wait(schedule.random() * 2 * pauseMs);
      if (this.clients.isStopped) return;
      await act(client);
    }
  }

  /**
   * Sends a write, and reads an item at every front-end before and after it, so that a missed cache invalidation is
   * noticed. Resolves to `undefined` if the clients have stopped.
   */
  async write(
    client: number,
    change: BundleOrLocationWrite,
    subject?: RequestTarget,
  ): Promise<Operation | undefined> {
    const { clients } = this;
    if (clients.isStopped) return undefined;
    const read = clients.schedule.pick([...itemReads, ...bundleReads, ...bundleReads]);
    void this.readAtAllFrontends(client, read);
    await clients.waitToRetry(clients.schedule.random() * 10);
    const operation = await sendWriteUntilAnswered(clients, client, change, subject);
    for (const situation of situationsReachedBy(change, operation.linked?.answer ?? {}))
      this.#reportSituation(situation);
    if (operation.status === 200) void this.readAtAllFrontends(client, read);
    return operation;
  }

  async read(
    client: number,
    read: BundleOrLocationRead,
    port?: number,
  ): Promise<(LinkedAnswer & { position: number }) | undefined> {
    const { clients } = this;
    const answer = await sendRead(clients, client, port ?? clients.schedule.pick(clients.ports), read);
    for (const situation of answer === undefined ? [] : situationsReachedBy(read, answer))
      this.#reportSituation(situation);
    return answer;
  }

  readAtAllFrontends(client: number, read: BundleOrLocationRead): Promise<unknown> {
    return Promise.all(this.clients.ports.map((port) => this.read(client, read, port)));
  }

  /**
   * Picks a customer's name. Only two customers shop in each ten-second period, so that they reach their purchase
   * limits.
   */
  drawCustomer(): string {
    const { schedule } = this.clients;
    return `fan-${Math.floor(schedule.now / 10_000) + schedule.between(1, 2)}`;
  }

  drawLines(items: readonly string[] = itemNames): RequestOf<"order">["lines"] {
    const { schedule } = this.clients;
    return Array.from({ length: schedule.between(1, 3) }, () => {
      return { item: schedule.pick(items), quantity: schedule.between(1, 2) };
    });
  }

  /** Chooses a location to receive up to `units` units of one item. */
  drawTargetLocation(units: number): string {
    const { schedule } = this.clients;
    if (this.#damagedUnits + units >= damagedUnitsMax || schedule.chance(0.8))
      return schedule.pick(this.sellingLocations);
    this.#damagedUnits += units;
    return "damaged";
  }
}
