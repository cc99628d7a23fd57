/**
 * A point-in-time restore drops all later orders and changes. This module lists them in files, so that the shop can
 * sort them out with its buyers and suppliers.
 */
import { renderChanges } from "../../api/http/pages/render-change-page.ts";
import { createOrderCsvFormatter, csvHeader } from "../../api/routes/orders/exports/orders-csv.ts";
import { commandText } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { unitsByLine } from "../../market/changes/order-units.ts";
import { createRenderer, type Renderer } from "../../market/changes/renderer.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import { marketDecimals } from "../../market/definition/currency.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { openReadOnlyView } from "../../storage/sqlite/read-only-view.ts";
import type { DroppedHistorySink } from "../carry-over/protecting-commands.ts";
import { RecordFile } from "./record-file.ts";

export class DroppedHistoryWriter implements DroppedHistorySink {
  readonly #files: Readonly<Record<"orders" | "returns" | "changes" | "commands", RecordFile>>;
  readonly #renderer: Renderer;
  readonly #changeCountsByKind = new Map<string, number>();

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
    for (const { kind, json } of renderChanges(this.#renderer, rows)) {
      this.#files.changes.add(`${json}\n`);
      this.#changeCountsByKind.set(kind, (this.#changeCountsByKind.get(kind) ?? 0) + 1);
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

  /**
   * Finishes writing the files, and returns the summary to print. `newest` is the directory of a database with the
   * archive's newest state. `position` is the log position that the market is restored to.
   */
  finish(newest: string, position: number): string {
    const shipped = this.#writeAffectedOrders(newest, position);
    const { orders, returns, changes, commands } = this.#files;
    const kinds = Array.from(this.#changeCountsByKind, ([kind, count]) => `${count} × ${kind}`);
    const ifAny = (file: RecordFile, contents: string): string =>
      file.count === 0 ? "" : `            ${file.finish(contents)}`;
    return (
      `dropped     ${orders.finish(`${orders.count} later order${orders.count === 1 ? "" : "s"}`)}` +
      ifAny(
        returns,
        `${returns.count} earlier order${returns.count === 1 ? "" : "s"} with later changes, whether carried over or not`,
      ) +
      ifAny(changes, `all later changes (${kinds.join(", ")})`) +
      ifAny(commands, `other requests (${commands.count})`) +
      (shipped.length === 0
        ? ""
        : `warning     Dropped orders that were shipped: ${shipped.length}, such as order ${shipped[0]}. Do not ship them again.\n`)
    );
  }

  /**
   * Writes two CSV files: the orders that the restore drops, and the older orders whose later changes it drops. Returns
   * the numbers of the dropped orders that were already shipped.
   */
  #writeAffectedOrders(newest: string, position: number): readonly number[] {
    const shipped: number[] = [];
    const { orders, returns } = this.#files;
    const database = present(openReadOnlyView(newest), "the newest state");
    try {
      const { definition, skus, hasReturns, hasLocations } = database;
      const columns = { hasSkus: skus.size > 0, hasReturns, hasLocations };
      const rows = createOrderCsvFormatter(definition.currency, {
        ...columns,
        skus,
        decimals: marketDecimals(definition),
      });
      for (const file of [orders, returns]) file.header = csvHeader(columns);
      for (const state of database.orders(database.position)) {
        const last = [state.cancellation, state.returns?.at(-1), state.events?.at(-1)];
        if (state.order.position > position) {
          orders.add(rows(state));
          if (unitsByLine(state).some(({ fulfilled }) => fulfilled.length > 0))
            shipped.push(state.order.number);
        } else if (last.some((row) => row !== undefined && row.position > position)) returns.add(rows(state));
      }
      return shipped;
    } finally {
      database.close();
    }
  }
}
