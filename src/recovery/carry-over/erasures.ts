/**
 * Repeats in a restored market the erasures that another history made after the *fork*, the last change that both have.
 * For example, Ann placed order 3 before the fork, and order 9 after it in the restored history. The other history's command
 * to erase her lists only order 3, and may have been pruned from its log. So this module finds out that Ann was erased,
 * and searches the restored market for her name.
 *
 * A *personal row* is a stored record that can hold a customer's name or other personal text, such as an order, a hold or
 * a staff note. Its id is the position of the command that created it.
 */

import { type Command, type JournalChange, schema } from "../../app/schema.ts";
import { type OrderNumber, type Position, position } from "../../lib/units.ts";
import type { ChangeRow, PersonalRow } from "../../market/changes/change.ts";
import { hasPersonalTexts, personalRowOf } from "../../market/changes/erased-rows.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { balancesSince } from "../../market/versions.ts";
import { readEntriesAfter } from "../../storage/archive/reading/later-entries.ts";
import { readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { Erasure, ForgetCustomer } from "../plan/later-history.ts";
import { applyAllOrFail } from "./apply-to-restored.ts";
import type { ComparedStates, Fork } from "./fork.ts";
import { createRefusedErasureCheck } from "./refused-erasures.ts";

/** Finds what `history` has erased after the fork. `newest` is its newest state, and `atRestorePoint` the restored one. */
export async function findErasures(
  history: ArchivedMarket,
  { atRestorePoint, newest }: ComparedStates,
  fork: Fork,
): Promise<readonly Erasure[]> {
  const found: Erasure[] = [];
  const isRefused = createRefusedErasureCheck(newest, fork.position);
  for await (const entry of readEntriesAfter(history, fork.index)) {
    // The loop over the feed below covers the gaps in the log.
    if ("missing" in entry) continue;
    // A command with `ownerless` erases orders that name no customer. The loop over the feed finds those.
    for (const command of entry.commands as readonly Command[])
      if (
        command.kind === "forget-customer" &&
        command.ownerless === undefined &&
        !(await isRefused(command, entry))
      )
        found.push({ kind: "by-name", customer: command.customer, atMs: entry.at });
  }
  // The feed also has the erasures that were pruned from the log, but lists the erased rows without the customer's name.
  // Rows from before the fork still have that name in `atRestorePoint`.
  for await (const feedRow of readChangesAfter(newest, fork.position))
    for (const erased of feedRow.changes.filter((change) => change.kind === "customer-erased")) {
      const orders = erased.orders.filter((number) => number < fork.nextOrder);
      const changePositions = erased.changes.filter((each) => each <= fork.position);
      // Despite its name, `holds` has the ids of the erased personal rows of any table.
      const erasedRowIds = erased.holds;
      const rows = await readPersonalRows(atRestorePoint, orders, changePositions, erasedRowIds);
      const names = new Set(rows.flatMap(({ customer }) => customer ?? []));
      for (const customer of names) found.push({ kind: "by-name", customer, atMs: feedRow.at });
      // Without a name to search for, erase the very same rows: `ownerless` has their ids, and `customer` is empty.
      const ownerless = rows.map((each) => each.position);
      if (names.size === 0 && rows.some(hasPersonalTexts))
        found.push({ kind: "forget-customer", customer: "", orders, changes: changePositions, ownerless });
    }
  return found;
}

/** Yields the change feed's row at this position, if there is one. */
function readFeedRowAt({ store }: ReplayedMarket, at: Position): AsyncIterable<ChangeRow<JournalChange>> {
  // `readChangesAfter` stops at `market.position`.
  return readChangesAfter({ store, market: { position: at } }, position(at - 1));
}

/** Reads the rows of `orders`, and each row of `erasedRowIds` that a change at one of `changePositions` contains. */
async function readPersonalRows(
  atRestorePoint: ReplayedMarket,
  orders: readonly OrderNumber[],
  changePositions: readonly Position[],
  erasedRowIds: readonly Position[],
): Promise<readonly PersonalRow[]> {
  const states = await atRestorePoint.store.ordersNumbered(orders);
  const rows: PersonalRow[] = states.flatMap((state) => state?.order ?? []);
  for (const changePosition of changePositions) {
    for await (const { changes } of readFeedRowAt(atRestorePoint, changePosition))
      for (const change of changes) {
        const personal = personalRowOf(schema, change);
        if (personal === undefined || !erasedRowIds.includes(personal.position)) continue;
        // Erasing Ann may remove a staff note (kind `acted`) that is filed under Bob. Bob must not be erased for that.
        if (change.kind !== "acted" || personal.customer === undefined) rows.push(personal);
      }
  }
  return rows;
}

/** Erases what the restored market still has of these customers and ownerless rows. Returns the commands that it applied. */
export async function repeatErasures(
  restored: ReplayedMarket,
  erasures: readonly Erasure[],
): Promise<readonly Command[]> {
  const applied: Command[] = [];
  for (const erasure of erasures) {
    const found = await commandsToErase(restored, erasure);
    // `sharedNotes` also erases staff notes that concern the customer but name another. The field came with the same version
    // of the market's rules as balances did.
    const newerFields = restored.market.rules.version >= balancesSince ? { sharedNotes: true as const } : {};
    const commands = found.map((command) => ({ ...command, ...newerFields }));
    await applyAllOrFail(restored, commands);
    applied.push(...commands);
  }
  return applied;
}

/** Erases only the rows up to the erasure's time, because a customer may order again after an erasure. */
async function commandsToErase(restored: ReplayedMarket, erasure: Erasure): Promise<ForgetCustomer[]> {
  if (erasure.kind !== "by-name") return [erasure];
  const { customer, atMs } = erasure;
  const rows: { readonly position: Position; readonly orders: readonly OrderNumber[] }[] = [];
  for await (const row of readChangesAfter(restored, position(0), { customer })) {
    const orders = row.changes.flatMap((each) => (each.kind === "order-placed" ? each.order.number : []));
    if (row.at <= atMs) rows.push({ position: row.position, orders });
  }
  const batches = Map.groupBy(rows, (_, i) => Math.floor(i / requestLimits.erasedRows));
  return Array.from(batches.values(), (batch) => ({
    kind: "forget-customer",
    customer,
    orders: batch.flatMap(({ orders }) => orders),
    changes: batch.map((row) => row.position),
  }));
}
