import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { someCommand } from "../../../lab/features/commands.test-support.ts";
import { openShop } from "../../app/fixture.test-support.ts";
import { readChangeRow, schema } from "../../app/schema.ts";
import { ByteReader } from "../../lib/bytes.ts";
import { position } from "../../lib/units.ts";
import type { StockMovement } from "../items/item-stock.ts";
import { buildChangesPage } from "../state/changes-page.ts";

/** Sums the movements by item, and leaves out sums of zero. */
function netStockMovementsByItem(stockMovements: readonly StockMovement[]): readonly string[] {
  const sums = Array.from(
    Map.groupBy(stockMovements, ({ id }) => id),
    ([id, own]) => {
      const sum = (field: "quantity" | "held"): number => own.reduce((total, each) => total + each[field], 0);
      return `${id}: ${sum("quantity")} ${sum("held")}`;
    },
  );
  return sums.filter((line) => !line.endsWith(": 0 0")).sort();
}

test("for every command, the change feed reports the same stock movements that the stock ledger recorded", async () => {
  await fc.assert(
    fc.property(fc.array(someCommand, { maxLength: 80, size: "max" }), (commands) => {
      const shop = openShop();
      for (const command of commands) {
        const { rows, stockMovements } = shop.run([command]);
        const orderOf = ({ order }: { order: number }) => shop.orderState(order);
        const filter = { after: position(0), through: shop.market.position, limit: 1_000 };
        const page = new ByteReader(
          buildChangesPage(schema, filter, [{ ...rows, orderOf }], () => false).rows,
        );
        const changes = page.varint() === 0 ? [] : readChangeRow(page).changes;
        assert.deepEqual(
          netStockMovementsByItem(changes.flatMap(schema.stockMovements)),
          netStockMovementsByItem(stockMovements),
          command.kind,
        );
        const declared = [
          schema.kindOf(command),
          ...schema.onStockReleased,
          ...(command.kind === "tick" ? schema.features.map(({ tick }) => tick) : []),
        ];
        const kinds = declared.flatMap((each) => each?.changes ?? []).map(({ name }) => name);
        for (const { kind } of changes)
          assert.ok(kind === "acted" || kinds.includes(kind), `${command.kind} does not list ${kind}`);
      }
    }),
  );
});
