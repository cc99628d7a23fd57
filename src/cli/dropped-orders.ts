/** Writes what a restore to an earlier moment drops, as CSV, so that the shop can settle it with its buyers. */
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { present } from "../base/assert.ts";
import { csvHeader, csvRows } from "../features/orders/api/orders-csv.ts";
import { marketDecimals } from "../market/currency.ts";
import { openReadOnlyView } from "../store/sqlite/read-only-view.ts";

const chunkCharacters = 1024 * 1024;

class OrdersFile {
  readonly path: string;
  count = 0;
  #text: string;

  constructor(path: string, header: string) {
    this.path = path;
    this.#text = header;
    rmSync(path, { force: true });
  }

  add(rows: string): void {
    this.count++;
    this.#text += rows;
    if (this.#text.length >= chunkCharacters) this.write();
  }

  write(): void {
    appendFileSync(this.path, this.#text, { mode: 0o600, flush: true });
    this.#text = "";
  }
}

/** `newest`: the directory of a database with the newest state. `position`: that of the moment. Returns lines to print. */
export function writeDroppedOrders(newest: string, position: number, directory: string): string {
  const database = present(openReadOnlyView(newest), "the newest state");
  try {
    const { definition, skus, hasReturns, hasLocations } = database;
    const columns = { hasSkus: skus.size > 0, hasReturns, hasLocations };
    const rows = csvRows(definition.currency, { ...columns, skus, decimals: marketDecimals(definition) });
    const dropped = new OrdersFile(join(directory, "dropped-orders.csv"), csvHeader(columns));
    const undone = new OrdersFile(join(directory, "dropped-returns.csv"), csvHeader(columns));
    for (const state of database.orders(database.position)) {
      const changed = Math.max(state.cancellation?.position ?? 0, state.returns?.at(-1)?.position ?? 0);
      if (state.order.position > position) dropped.add(rows(state));
      else if (changed > position) undone.add(rows(state));
    }
    dropped.write();
    const line = `dropped     ${dropped.count} later orders: ${dropped.path}\n`;
    if (undone.count === 0) return line;
    undone.write();
    return `${line}            later cancellations and returns of ${undone.count} earlier orders: ${undone.path}\n`;
  } finally {
    database.close();
  }
}
