/**
 * Checks the accounting of stock over long random histories, in a market with product variants, bundles and locations.
 * Most of the commands succeed.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { generators } from "../../../lab/features/commands.test-support.ts";
import { goods, openShop, requestIdInSession, Shop } from "../../app/fixture.test-support.ts";
import { type Command, decodeReply, encodeReply, restoreMarket, schema } from "../../app/schema.ts";
import { holdsTable } from "../../features/holds/tables.ts";
import { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { orderCancelled, orderPlaced } from "../../market/changes/order-changes.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import type { StockMovement } from "../../market/items/item-stock.ts";
import { marketState } from "../../market/state/market.ts";
import { encodeState, readState } from "../../market/state/state-codec.ts";
import { rowsIn } from "../../market/tables/table.ts";
import { condenseTables, recomputeStoreDigest } from "./recompute.ts";

const stocksByLocation = [
  { location: "north", quantity: 25 },
  { location: "south", quantity: 40 },
];
const ropeComponent = { item: { kind: "name", name: "Rope" }, units: 2 } as const;

const definition: MarketDefinition = {
  ...goods,
  maxQuantity: 10_000,
  locations: ["north", "south", "damaged"].map((name) => ({ name, sells: name !== "damaged" })),
  items: [
    {
      name: "Lamp",
      sku: "7",
      priceMinor: 5,
      quantity: 3,
      stocks: stocksByLocation,
      product: { name: "Air" },
    },
    { name: "Rope", sku: "0042", priceMinor: 1, quantity: 4, stocks: stocksByLocation },
    {
      name: "Äpfel",
      priceMinor: 3,
      quantity: 0,
      hasNoStock: true,
      uses: [ropeComponent],
      product: { name: "Air" },
    },
    { name: "Unknown", priceMinor: 9, quantity: 2, stocks: stocksByLocation, uses: [ropeComponent] },
  ],
};

const commandGenerators = Object.entries(generators).filter(
  ([kind]) => !/webhook|key|access|session|acknowledge/.test(kind),
);

/**
 * The command generators, with holds and confirmations three times as likely as the others, because a confirmation
 * succeeds only if it names an active hold.
 */
const weightedGenerators = commandGenerators.flatMap(([kind, arbitrary]) =>
  Array.from({ length: /^(confirm-)?hold$/.test(kind) ? 3 : 1 }, () => arbitrary),
);

/** Makes a command likely to succeed, with a new request id, small quantities and no price limits. */
function makeLikelyToSucceed(command: Command, sequence: number): Command {
  const lines = "lines" in command && {
    lines: command.lines.map(({ limitMinor: _, ...line }: { quantity: number; limitMinor?: number }) => ({
      ...line,
      quantity: 1 + (line.quantity % 5),
    })),
  };
  return { ...command, ...lines, ...("id" in command && { id: requestIdInSession(sequence) }) } as Command;
}

function netStockMovements(stockMovements: readonly StockMovement[]): readonly string[] {
  const sums = Array.from(
    Map.groupBy(stockMovements, ({ id, location }) => `${id} ${location}`),
    ([key, own]) => {
      const fields = ["quantity", "held", "aside", "committed", "displaced"] as const;
      return `${key}: ${fields.map((field) => own.reduce((sum, each) => sum + (each[field] ?? 0), 0))}`;
    },
  );
  return sums.filter((line) => !line.endsWith(": 0,0,0,0,0")).sort();
}

function cloneThroughEncoding(shop: Shop): Shop {
  const writer = new ByteWriter();
  for (const part of encodeState(schema, marketState(shop.market), 1_000)) writer.raw(part);
  return new Shop(restoreMarket(readState(schema, new ByteReader(writer.finish()))), shop);
}

test("over random commands, stock adds up at every location, and the change feed reports every stock movement", async () => {
  const done = new Set<string>();
  const commands = fc.array(fc.oneof(...weightedGenerators), {
    minLength: 120,
    maxLength: 120,
  });
  await fc.assert(
    fc.property(commands, (drawn) => {
      const shop = openShop(definition);
      let copy = cloneThroughEncoding(shop);
      for (const [sequence, command] of drawn.map(makeLikelyToSucceed).entries()) {
        const {
          replies: [reply],
          rows,
          stockMovements,
          items,
        } = shop.run([command]);
        assert.ok(reply !== undefined);
        assert.deepEqual(decodeReply(encodeReply(reply)), copy.runOne(command));
        // A payment that must be refunded ends its hold, which frees the units.
        if (reply.kind === "refused" && reply.refusal.reason !== "refund-due") assert.deepEqual(items, []);
        else if (stockMovements.some(({ location }) => location !== undefined)) done.add(command.kind);
        const shown = [
          ...rows.journal.flatMap(({ entries }) => entries.flatMap(schema.stockMovements)),
          ...rows.orders.flatMap((order) => orderPlaced.stockMovements({ kind: "order-placed", order })),
          ...rows.cancellations.flatMap(({ order }) =>
            orderCancelled.stockMovements({ kind: "order-cancelled", ...shop.orderState(order) }),
          ),
        ];
        assert.deepEqual(netStockMovements(shown), netStockMovements(stockMovements), command.kind);
        if (sequence % 20 === 0) copy = cloneThroughEncoding(shop);
      }
      const orders = shop.orders.map(({ number }) => shop.orderState(number));
      const state = marketState(shop.market);
      const { tables, omittedHash } = condenseTables((table) => rowsIn(state, table));
      assert.ok(
        rowsIn(tables, holdsTable).every(({ end }) => end === undefined),
        "a scrub keeps no ended hold",
      );
      const { problems } = recomputeStoreDigest({
        state: { ...state, ...tables },
        omittedHash,
        orders,
        journal: shop.journal,
        answers: shop.repliesByKey,
      });
      assert.deepEqual(problems, []);
    }),
    { numRuns: byDepth(20, 20, 2_000) },
  );
  const expected = [
    "place",
    "cancel",
    "return-units",
    "hold",
    "change-hold",
    "confirm-hold",
    "transfer",
    "edit-item",
    "tick",
  ];
  assert.deepEqual(
    expected.filter((kind) => !done.has(kind)),
    [],
  );
});
