/** Writes what a restore to an earlier moment drops, so that the shop can settle it with its buyers and suppliers. */
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { renderChanges } from "../../api/http/pages/render-change-page.ts";
import { csvHeader, csvRows } from "../../api/routes/orders/orders-csv.ts";
import { commandText } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { position as toPosition } from "../../lib/units.ts";
import { refundedTotal } from "../../market/changes/order-amounts.ts";
import { changesAsOf } from "../../market/changes/order-changes.ts";
import { createRenderer, type Renderer } from "../../market/changes/renderer.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import { marketDecimals } from "../../market/definition/currency.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { eventsOfKind } from "../../market/tables/order-events.ts";
import type { DroppedSink } from "../../storage/archive/restore/rewind.ts";
import { openReadOnlyView } from "../../storage/sqlite/read-only-view.ts";

const chunkCharacters = 1024 * 1024;

function warning(orders: readonly number[], danger: string, advice: string): string {
  if (orders.length === 0) return "";
  return `warning     Earlier orders that ${danger}: ${orders.length}, such as order ${orders[0]}. ${advice}\n`;
}

class RecordFile {
  readonly #path: string;
  header = "";
  count = 0;
  #text = "";

  /** Removes what an interrupted restore has left. */
  constructor(directory: string, name: string) {
    this.#path = join(directory, name);
    rmSync(this.#path, { force: true });
  }

  add(record: string): void {
    this.count++;
    this.#text += record;
    if (this.#text.length >= chunkCharacters) this.#write();
  }

  /** Returns a line that names the file. */
  finish(contents: string): string {
    this.#write();
    return `${contents}: ${this.#path}\n`;
  }

  #write(): void {
    appendFileSync(this.#path, this.header + this.#text, { mode: 0o600, flush: true });
    [this.header, this.#text] = ["", ""];
  }
}

export class DroppedFiles implements DroppedSink {
  readonly #files: Readonly<Record<"orders" | "returns" | "changes" | "commands", RecordFile>>;
  readonly #renderer: Renderer;
  readonly #kinds = new Map<string, number>();

  constructor(directory: string, definition: MarketDefinition) {
    this.#renderer = createRenderer(definition.currency, marketDecimals(definition));
    this.#files = {
      orders: new RecordFile(directory, "dropped-orders.csv"),
      returns: new RecordFile(directory, "dropped-returns.csv"),
      changes: new RecordFile(directory, "dropped-changes.jsonl"),
      commands: new RecordFile(directory, "dropped-commands.jsonl"),
    };
  }

  changes(rows: Uint8Array): void {
    for (const { change, json } of renderChanges(this.#renderer, rows)) {
      this.#files.changes.add(`${json}\n`);
      this.#kinds.set(change.kind, (this.#kinds.get(change.kind) ?? 0) + 1);
    }
  }

  command(command: AnyCommand, atMs: number, isReplayed: boolean): void {
    const shown = {
      at: isoTime(atMs),
      kind: command.kind,
      text: commandText(command),
      beyondDamage: !isReplayed,
    };
    this.#files.commands.add(`${JSON.stringify(shown)}\n`);
  }

  /** `newest`: the directory of a database with the newest state. `position`: that of the moment. Returns lines to print. */
  finish(newest: string, position: number): string {
    const { refunded, shipped } = this.#addOrders(newest, position);
    const { orders, returns, changes, commands } = this.#files;
    const kinds = Array.from(this.#kinds, ([kind, count]) => `${count} × ${kind}`);
    const ifAny = (file: RecordFile, contents: string): string =>
      file.count === 0 ? "" : `            ${file.finish(contents)}`;
    return (
      `dropped     ${orders.finish(`${orders.count} later orders`)}` +
      ifAny(
        returns,
        `later shipments, refunds, edits, cancellations and returns of ${returns.count} earlier orders`,
      ) +
      ifAny(changes, `all later changes (${kinds.join(", ")})`) +
      ifAny(commands, `other requests (${commands.count})`) +
      warning(
        refunded,
        "can be refunded twice",
        "Record their later refunds, returns and cancellations again, without paying them out.",
      ) +
      warning(
        shipped,
        "can be shipped twice",
        "Record their later fulfillments again before anybody packs or counts.",
      )
    );
  }

  /** Returns the earlier orders for which money or parcels have left the shop after the moment. */
  #addOrders(newest: string, position: number): Record<"refunded" | "shipped", readonly number[]> {
    const refunded: number[] = [];
    const shipped: number[] = [];
    const { orders, returns } = this.#files;
    const database = present(openReadOnlyView(newest), "the newest state");
    try {
      const { definition, skus, hasReturns, hasLocations } = database;
      const columns = { hasSkus: skus.size > 0, hasReturns, hasLocations };
      const rows = csvRows(definition.currency, { ...columns, skus, decimals: marketDecimals(definition) });
      for (const file of [orders, returns]) file.header = csvHeader(columns);
      for (const state of database.orders(database.position)) {
        const last = [state.cancellation, state.returns?.at(-1), state.events?.at(-1)];
        if (state.order.position > position) orders.add(rows(state));
        else if (last.some((row) => row !== undefined && row.position > position)) {
          returns.add(rows(state));
          const { order } = state;
          const restored = { order, ...changesAsOf(state, toPosition(position)) };
          if (order.side === "buy" && refundedTotal(state) > refundedTotal(restored))
            refunded.push(order.number);
          if (eventsOfKind(state, "order-fulfilled").some((event) => event.position > position))
            shipped.push(order.number);
        }
      }
      return { refunded, shipped };
    } finally {
      database.close();
    }
  }
}
