/** The linked items of a simulated market, and what their clients share. Stocks are small, so that they often run out. */
import type { Operation } from "../../../check/history.ts";
import type { LinkedAnswer, LinkedInitialState, RequestOf } from "../../../check/linked-history.ts";
import type { Clients } from "../../../sim/market/clients.ts";
import type { Scene } from "../../../sim/market/simulated-feature.ts";
import { type LinkedWrite, type Read, readLinked, type Subject, writeLinked } from "./requests.ts";
import { type LinkedSituation, situationsOf } from "./situations.ts";

export const initialState: LinkedInitialState = {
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

export const itemNames = initialState.items.map(({ item }) => item);

export const itemReads: readonly Read[] = [
  ...itemNames.map((item): Read => ({ kind: "read", item })),
  ...["Concert", "Air"].map((product): Read => ({ kind: "read-product", product })),
];

/** The reads that depend on other items than their own. */
const derivedReads: readonly Read[] = [
  { kind: "read", item: "Seat" },
  { kind: "read", item: "Table" },
  { kind: "read-product", product: "Concert" },
];

/**
 * The lowest maximum stock of a simulated market. A larger transfer would be rejected as malformed before it reached
 * the log.
 */
const damagedMax = 40;
/** Clients of linked items are numbered from here, apart from other clients. */
const firstClient = 4_000_000;

export class Shop {
  readonly clients: Clients;
  /** The locations that are known to sell. */
  readonly selling = ["default", "north"];
  /** All holds so far. */
  readonly holds: string[] = [];
  readonly #reached: Scene<LinkedSituation>["reached"];
  #damaged = 0;
  #lastClient = firstClient;

  constructor({ clients, reached }: Scene<LinkedSituation>) {
    this.clients = clients;
    this.#reached = reached;
  }

  /** Begins a client that does one thing after another. That bounds the concurrent writes which the search must order. */
  async run(pauseMs: number, act: (client: number) => Promise<unknown>): Promise<void> {
    const { http, schedule } = this.clients;
    const client = ++this.#lastClient;
    for (;;) {
      await http.wait(schedule.random() * 2 * pauseMs);
      if (this.clients.isStopped) return;
      await act(client);
    }
  }

  /**
   * Sends a write between two reads, so that a cache must invalidate its entry. Resolves to `undefined` if the clients
   * have stopped.
   */
  async write(client: number, change: LinkedWrite, subject?: Subject): Promise<Operation | undefined> {
    const { clients } = this;
    if (clients.isStopped) return undefined;
    const read = clients.schedule.pick([...itemReads, ...derivedReads, ...derivedReads]);
    void this.readEverywhere(client, read);
    await clients.waitToRetry(clients.schedule.random() * 10);
    const operation = await writeLinked(clients, client, change, subject);
    for (const situation of situationsOf(change, operation.linked?.answer ?? {})) this.#reached(situation);
    if (operation.status === 200) void this.readEverywhere(client, read);
    return operation;
  }

  async read(
    client: number,
    read: Read,
    port?: number,
  ): Promise<(LinkedAnswer & { position: number }) | undefined> {
    const { clients } = this;
    const answer = await readLinked(clients, client, port ?? clients.schedule.pick(clients.ports), read);
    for (const situation of answer === undefined ? [] : situationsOf(read, answer)) this.#reached(situation);
    return answer;
  }

  readEverywhere(client: number, read: Read): Promise<unknown> {
    return Promise.all(this.clients.ports.map((port) => this.read(client, read, port)));
  }

  /** Few customers shop at a time, so that they reach their limits. */
  customer(): string {
    const { schedule } = this.clients;
    return `fan-${Math.floor(schedule.now / 10_000) + schedule.between(1, 2)}`;
  }

  lines(items: readonly string[] = itemNames): RequestOf<"order">["lines"] {
    const { schedule } = this.clients;
    return Array.from({ length: schedule.between(1, 3) }, () => {
      return { item: schedule.pick(items), quantity: schedule.between(1, 2) };
    });
  }

  /** Chooses a location to receive up to `units` units of one item. */
  target(units: number): string {
    const { schedule } = this.clients;
    if (this.#damaged + units >= damagedMax || schedule.chance(0.8)) return schedule.pick(this.selling);
    this.#damaged += units;
    return "damaged";
  }
}
