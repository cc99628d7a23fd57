/**
 * Generates log entries for tests of stores, by applying random commands to a real market. The same seed gives the same
 * entries, so any state can be reproduced and compared.
 *
 * The entries cover these cases:
 * - replies are stored for front-end sessions, and deleted later;
 * - some requests have idempotency keys;
 * - some orders are cancelled, in the same entry or a later one.
 */

import type { Command, CommandOf } from "../../app/schema.ts";
import { apply, emptyMarket, latestRules, schema } from "../../app/schema.ts";
import { holdsTable } from "../../features/holds/tables.ts";
import { importRow } from "../../features/imports/import-rows.ts";
import { stagedPartsTable } from "../../features/imports/tables.ts";
import { webhooksTable } from "../../features/webhooks/tables.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import { type Hash128, hash128 } from "../../lib/hash128.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { itemId, logIndex, orderNumber, position, sessionId, term } from "../../lib/units.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { rowsOf, tableIndexOf } from "../../market/state/market.ts";
import type { RowChanges } from "../../market/state/state.ts";
import { StoredRowCache } from "../../market/state/stored-rows.ts";
import type { RequestId } from "../../market/values/request-id.ts";
import type { Store } from "./port.ts";

export interface SampleOptions {
  readonly seed: number;
  /** The maximum number of orders per entry. The minimum is 0. */
  readonly ordersPerEntry: number;
  /** Whether customers are erased now and then. */
  readonly erases?: boolean;
}

const initialStock = 1_000_000;

export const sampleDefinition: MarketDefinition = {
  name: "sample",
  resource: "things",
  currency: "USD",
  sides: ["buy", "sell"],
  items: ["tux", "whale", "fox", 'zażółć "gęślą"', "lego"].map((name, i) => ({
    name,
    ...(i % 2 === 0 && { topic: "toys", sku: `000${i}` }),
    priceMinor: 100 * (i + 1) + 99,
    quantity: initialStock,
  })),
  maxQuantity: 2 * initialStock,
};

/** The idempotency key of the `n`th sample request that has one. */
export function sampleKey(n: number): Hash128 {
  return hash128(new TextEncoder().encode(`key-${n}`));
}

/**
 * Yields the changed rows of an endless sequence of log entries. The first entry creates the market; the others trade
 * in it.
 */
export function* sampleEntries({
  seed,
  ordersPerEntry,
  erases,
}: SampleOptions): Generator<RowChanges, never> {
  const random = seededRandom(seed);
  const ownRandom = seededRandom(seed + 1);
  const between = (least: number, most: number): number => integerBetween(random, least, most);
  const market = emptyMarket();
  const stored = new StoredRowCache(schema);
  let keys = 0;
  let sequence = 0;

  const applied = (commands: readonly Command[]): RowChanges => {
    const { rows } = apply(market, { at: 1_700_000_000_000 + market.position, commands }, stored);
    stored.remember(rows);
    return rows;
  };

  const nextId = (): RequestId => {
    const session = [...market.sessions.keys()].at(-1) ?? sessionId(0);
    if (random() < 0.7) return { kind: "session", session, sequence: sequence++ };
    const n = keys++;
    const id = { kind: "client", key: sampleKey(n), earlier: [] } as const;
    // Every third idempotency key belongs to a batch of orders.
    return n % 3 === 0 ? { ...id, batch: { place: n % 5, content: sampleKey(-n) } } : id;
  };

  /** Returns one or two spaces to put inside a customer's name, so that each customer occurs in two spellings. */
  const gap = (): string => (sequence % 3 === 0 ? "  " : " ");

  const order = (): CommandOf<"place"> => {
    const lines = Array.from({ length: random() < 0.2 ? between(1, 3) : 1 }, () => ({
      item: { kind: "id", id: itemId(between(1, sampleDefinition.items.length)) } as const,
      // Some orders exceed the stock, and are refused.
      quantity: random() < 0.1 ? 3 * initialStock : between(1, 3),
    }));
    return {
      kind: "place",
      id: nextId(),
      side: random() < 0.6 ? "buy" : "sell",
      shape: lines.length === 1 ? "single" : "lines",
      lines,
      ...(random() < 0.1 && { reference: `reference ${between(1, 5)}` }),
      ...(random() < 0.2 && { customer: `customer${gap()}${between(1, 3)}` }),
    };
  };

  /**
   * Returns the next command of a sample import, which has two chunks and changes an item's stock. Some imports are
   * abandoned after the first chunk.
   */
  const importCommands = (): Command[] => {
    const { parts } = tableIndexOf(market, stagedPartsTable);
    if (tableIndexOf(market, stagedPartsTable).isAccepted) return [{ kind: "apply-import" }];
    if (ownRandom() < 0.5 || !market.rules.keepsJournal) return [];
    const id: RequestId = { kind: "client", key: sampleKey(-1_000_000 - market.position), earlier: [] };
    const [first] = parts;
    const about = { id, import: first?.import ?? sampleKey(market.position) };
    if (parts.length === 2) return [{ kind: "commit-import", ...about, parts: 2 }];
    const rows = new ByteWriter(32);
    importRow.write(rows, {
      kind: "edit-item",
      item: { kind: "id", id: itemId(2) },
      delta: parts.length * 2 - 1,
      supplied: market.items[1]?.supplied ?? 0,
    });
    return [{ kind: "stage-import", ...about, part: parts.length, rows: rows.finish() }];
  };

  const trade = (): Command[] => {
    const commands: Command[] = [];
    for (let left = between(0, ordersPerEntry); left > 0; left--) {
      commands.push(order());
      if (random() < 0.1)
        commands.push({ kind: "cancel", id: nextId(), order: orderNumber(between(0, market.nextOrder)) });
    }
    if (random() < 0.2) {
      const sku = random() < 0.5 ? "0000" : "0042";
      const item = { kind: "id", id: itemId(1) } as const;
      commands.push({ kind: "change-item", id: nextId(), item, delta: 10, sku });
      const terms = { maxPerCustomer: random() < 0.5 ? 1_000_000 : null, unit: "piece" };
      commands.push({ kind: "edit-item", id: nextId(), item: { kind: "id", id: itemId(2) }, terms });
    }
    const held = [...tableIndexOf(market, holdsTable).active.byPosition.values()];
    if (random() < 0.4) {
      const { kind: _, side: __, id, ...terms } = order();
      commands.push({
        kind: "hold",
        id,
        ...terms,
        hold: sampleKey(-1 - market.position),
        ticks: between(1, 9),
        ticksMax: 9,
        unitsMax: initialStock,
      });
    }
    if (held[0] !== undefined && random() < 0.3)
      commands.push({ kind: "confirm-hold", id: nextId(), hold: held[0].hold });
    if (held[1] !== undefined && random() < 0.2)
      commands.push({ kind: "release-hold", id: nextId(), hold: held[1].hold });
    commands.push(...importCommands());
    if (random() < 0.2) commands.push({ kind: "add-webhook", id: nextId(), url: "https://shop.example/" });
    const [webhook, other] = rowsOf(market, webhooksTable).all();
    if (other !== undefined && random() < 0.4)
      commands.push({ kind: "remove-webhook", id: nextId(), webhook: other.id });
    if (webhook !== undefined) {
      const error = random() < 0.5 ? {} : { error: "status 500" };
      const ends = { isFinal: random() < 0.1, releases: random() < 0.3 };
      const common = { webhook: webhook.id, accepted: false, ...ends };
      const delivered = random() < 0.5 ? webhook.delivered : market.position;
      commands.push({ kind: "report-webhooks", frontend: 1, reports: [{ ...common, ...error, delivered }] });
    }
    if (erases === true && ownRandom() < 0.1) {
      const customer = `customer ${1 + (market.position % 3)}`;
      const orders = Array.from({ length: market.nextOrder }, (_, number) => orderNumber(number));
      const changes = Array.from({ length: market.position }, (_, at) => position(at + 1));
      commands.push({ kind: "forget-customer", customer, orders, changes });
    }
    const [session] = market.sessions.keys();
    if (session !== undefined && random() < 0.7)
      commands.push({ kind: "acknowledge", session, below: Math.max(0, sequence - between(0, 3)), open: [] });
    if (random() < 0.02) {
      commands.push({ kind: "open-session" });
      sequence = 0;
    }
    // End with a tick command, to cover the case that no reply is stored for an entry's last command.
    return [...commands, { kind: "tick" }];
  };

  yield applied([
    { kind: "found", rules: latestRules, definition: sampleDefinition },
    { kind: "open-session" },
  ]);
  // Lower some limits, so that a new session closes the previous one, and ended holds and limit counts are soon
  // forgotten.
  market.rules = { ...market.rules, ...{ sessionsMax: 1, endedHoldTicks: 5, purchaseCountsKept: 1 } };
  for (;;) yield applied(trade());
}

/** The changed rows of sample log entries with up to eight orders each. */
export const sampleRows = (seed = 2): Iterator<RowChanges, never> =>
  sampleEntries({ seed, ordersPerEntry: 8 });

/** Takes the next entries from `entries`, and appends them to every store at the log indexes `from + 1` to `to`. */
export function appendEntryRange(
  entries: Iterator<RowChanges, never>,
  from: number,
  to: number,
  stores: readonly Store[],
): void {
  for (let index = from + 1; index <= to; index++) {
    const rows = entries.next().value;
    for (const store of stores) store.append(logIndex(index), term(1), rows);
  }
}

/** Kinds of changes that tests can rely on finding in any long sequence of sample entries. */
export const sampleChangeKinds = ["order-placed", "order-cancelled", "hold-made", "hold-ended"] as const;
