/** Appends commands to a log and applies them, so that a generator can choose each command from the market's state. */
import { at } from "../../../src/app/fixture.test-support.ts";
import {
  apply,
  type Command,
  decodeBatch,
  emptyMarket,
  encodeBatch,
  encodeCommand,
  type Reply,
  requiredRules,
  schema,
} from "../../../src/app/schema.ts";
import { present } from "../../../src/lib/assert.ts";
import type { OrderNumber, Position } from "../../../src/lib/units.ts";
import type { JournalRow } from "../../../src/market/changes/change.ts";
import { StoredRowCache } from "../../../src/market/state/stored-rows.ts";
import type { OrderState } from "../../../src/market/tables/rows.ts";

type WithoutId<C> = C extends unknown ? Omit<C, "id"> : never;

/** Spreads a release's entries over several days of the reports. */
const entryIntervalMs = 5 * 60_000;

export class HistoryWriter {
  readonly market = emptyMarket();
  readonly entries: Uint8Array[] = [];
  readonly orders: OrderNumber[] = [];
  readonly journal: JournalRow[] = [];
  readonly #stored = new StoredRowCache(schema);
  #randomState = 1;

  constructor(earlierEntries: readonly Uint8Array[]) {
    for (const entry of earlierEntries) this.#append(entry);
    this.#randomState += earlierEntries.length;
  }

  get rules(): number {
    return this.market.rules.version;
  }

  order(number: OrderNumber): OrderState {
    return present(this.#stored.order(number), `order ${number}`);
  }

  /** Sends a command, under a new idempotency key if it takes one. Skips it if the market's rules are too old. */
  send(body: WithoutId<Command>): Reply | undefined {
    const { length } = this.entries;
    const command = { id: { kind: "client", key: [length, 0, 0, 1], earlier: [] }, ...body } as Command;
    if (!schema.commands.some(({ name }) => name === body.kind)) return undefined;
    if (length > 0 && requiredRules(command) > this.rules) return undefined;
    return this.#append(encodeBatch(at + entryIntervalMs * length, [encodeCommand(command)]));
  }

  /** Sends a command, and returns its position, which is the id of the key, webhook or sale that it creates. */
  create(body: WithoutId<Command>): Position {
    this.send(body);
    return this.market.position;
  }

  /** Draws an integer from `min` to `max` inclusive, with the Park–Miller generator. */
  integer(min: number, max: number): number {
    this.#randomState = (this.#randomState * 48_271) % (2 ** 31 - 1);
    return min + (this.#randomState % (max - min + 1));
  }

  oneIn(cases: number): boolean {
    return this.integer(1, cases) === 1;
  }

  pick<const T>(values: readonly T[]): T {
    return present(values[this.integer(0, values.length - 1)], "a value to pick");
  }

  #append(entry: Uint8Array): Reply | undefined {
    const { replies, rows } = apply(this.market, decodeBatch(entry), this.#stored);
    this.#stored.remember(rows);
    this.entries.push(entry);
    this.orders.push(...rows.orders.map(({ number }) => number));
    this.journal.push(...rows.journal);
    return replies[0];
  }
}
