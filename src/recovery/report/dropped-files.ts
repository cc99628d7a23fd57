/**
 * Lists the orders and other changes that a restore drops, so that the shop can sort them out with buyers and suppliers.
 * Everything is listed in files. The orders are printed too, because a one-off container takes its files with it.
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
import { receivedOutside } from "../../market/money/book/movements.ts";
import { grandTotal, refundedTotal } from "../../market/money/order-amounts.ts";
import { currentDigest, currentReference, statedWay } from "../../market/money/order-payment.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { openReadOnlyView } from "../../storage/sqlite/read-only-view.ts";
import type { DroppedHistorySink } from "../carry-over/protecting-commands.ts";
import { RecordFile } from "./record-file.ts";

export const keepFilesAdvice =
  "note        A one-off container takes these files with it, unless their folder is on a volume. Save this output, or copy them out (`docker cp`) before you remove it.\n";

/** Says what the shop needs to find an order's payment. It names no customer, because output often ends up in logs. */
function describeOrder(state: OrderState, definition: MarketDefinition): string {
  const decimals = marketDecimals(definition);
  const money = (minor: number): string =>
    `${(minor / 10 ** decimals).toFixed(decimals)} ${definition.currency}`;
  const { order, cancellation } = state;
  const [reference, refunded] = [currentReference(state), refundedTotal(state)];
  // An erasure removes the reference, but keeps its digest.
  const absence = currentDigest(state) === undefined ? "no payment reference" : "payment reference erased";
  const statedPaymentMethod = statedWay(state);
  const facts = [
    money(grandTotal(order)),
    reference === undefined ? absence : `payment ${JSON.stringify(reference)}`,
    order.side === "sell" && "sold to the shop",
    order.details?.exchange && "an exchange",
    statedPaymentMethod === "unpaid" && "unpaid",
    receivedOutside(state) !== 0 && `${money(receivedOutside(state))} paid outside the provider`,
    cancellation && "cancelled",
    refunded > 0 && `refunds of ${money(refunded)}`,
  ];
  return `order ${order.number}: ${facts.filter(Boolean).join(", ")}`;
}

/** Receives what a restore drops while the dropped history is replayed, and writes it to the `dropped-*` files. */
export class DroppedHistoryWriter implements DroppedHistorySink {
  readonly #files: Readonly<Record<"orders" | "changedOrders" | "changes" | "commands", RecordFile>>;
  readonly #renderer: Renderer;
  readonly #changeCountsByKind = new Map<string, number>();
  #printedOrders = "";
  /** The text to print. It is empty until `finish` has run. */
  summary = "";

  constructor(outputDirectory: string, definition: MarketDefinition) {
    this.#renderer = createRenderer(definition.currency, marketDecimals(definition));
    this.#files = {
      orders: new RecordFile(outputDirectory, "dropped-orders.csv"),
      // Despite its name, this file has the kept orders with any later change, not only a return.
      changedOrders: new RecordFile(outputDirectory, "dropped-returns.csv"),
      changes: new RecordFile(outputDirectory, "dropped-changes.jsonl"),
      commands: new RecordFile(outputDirectory, "dropped-commands.jsonl"),
    };
  }

  /** Writes a page of the change feed. */
  changes(rows: Uint8Array): void {
    for (const { kind, json } of renderChanges(this.#renderer, rows)) {
      this.#files.changes.add(`${json}\n`);
      this.#changeCountsByKind.set(kind, (this.#changeCountsByKind.get(kind) ?? 0) + 1);
    }
  }

  /** Writes a client's request that the feed does not show. It was not replayed if it follows damage in the archive. */
  command(command: AnyCommand, atMs: number, isReplayed: boolean): void {
    const shown = { at: isoTime(atMs), kind: command.kind, text: commandText(command) };
    this.#files.commands.add(`${JSON.stringify({ ...shown, beyondDamage: !isReplayed })}\n`);
  }

  /** `databaseDirectory` has the dropped history's newest state. Changes after `forkPosition` are dropped. */
  finish(databaseDirectory: string, forkPosition: number): void {
    const shipped = this.#writeAffectedOrders(databaseDirectory, forkPosition);
    const { orders, changedOrders, changes, commands } = this.#files;
    const kinds = Array.from(
      this.#changeCountsByKind,
      ([kind, count]) => `${kind.replaceAll("-", " ")}: ${count}`,
    );
    const countOrders = (count: number, age: string) => `${count} ${age} order${count === 1 ? "" : "s"}`;
    const earlierOrders = countOrders(changedOrders.count, "earlier");
    const ifAny = (file: RecordFile, description: string): string =>
      file.count === 0 ? "" : `            ${file.finishAndDescribe(description)}`;
    this.summary =
      `dropped     ${orders.finishAndDescribe(countOrders(orders.count, "later"))}` +
      this.#printedOrders +
      ifAny(changedOrders, `${earlierOrders} with later changes, whether carried over or not`) +
      ifAny(changes, `all later changes (${kinds.join(", ")})`) +
      ifAny(commands, `other requests (${commands.count})`) +
      (orders.count === 0 ? "" : keepFilesAdvice) +
      (shipped.length === 0
        ? ""
        : `warning     Dropped orders that were shipped: ${shipped.length}, such as order ${shipped[0]}. Do not ship them again.\n`);
  }

  /**
   * Writes two CSV files: the orders that the restore drops, and the kept orders that changed after the fork. Returns
   * the numbers of the dropped orders that were already shipped.
   */
  #writeAffectedOrders(databaseDirectory: string, forkPosition: number): readonly number[] {
    const shipped: number[] = [];
    const { orders, changedOrders } = this.#files;
    using database = present(openReadOnlyView(databaseDirectory), "the newest state");
    const { definition, skus, hasReturns, hasLocations } = database;
    const columns = { hasSkus: skus.size > 0, hasReturns, hasLocations };
    const decimals = marketDecimals(definition);
    const toCsv = createOrderCsvFormatter(definition.currency, { ...columns, skus, decimals });
    for (const file of [orders, changedOrders]) file.header = csvHeader(columns);
    for (const state of database.orders(database.position)) {
      const lastChanges = [state.cancellation, state.returns?.at(-1), state.events?.at(-1)];
      if (state.order.position > forkPosition) {
        orders.add(toCsv(state));
        this.#printedOrders += `              ${describeOrder(state, definition)}\n`;
        if (unitsByLine(state).some(({ fulfilled }) => fulfilled.length > 0))
          shipped.push(state.order.number);
      } else if (lastChanges.some((row) => row !== undefined && row.position > forkPosition))
        changedOrders.add(toCsv(state));
    }
    return shipped;
  }
}
