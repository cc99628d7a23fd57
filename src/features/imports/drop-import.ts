/** Removes the staged parts of an import. */
import { indexOf, rowsOf } from "../../market/state/market.ts";
import { removeRows, type Transaction } from "../../market/state/transaction.ts";
import { ImportReservations } from "./reserved.ts";
import { importerTable, stagedPartsTable } from "./tables.ts";

export function dropImport(transaction: Transaction): void {
  const importing = indexOf(transaction.market, stagedPartsTable);
  for (const { position } of [...importing.parts]) removeRows(transaction, stagedPartsTable, position);
  importing.reserved = new ImportReservations();
  if (rowsOf(transaction.market, importerTable).size > 0) removeRows(transaction, importerTable, 1);
}

/**
 * Discards a staged dry run, so that it does not block item edits or a real import. Before rules version 9, staged
 * parts are not marked as a dry run, so nothing is discarded.
 */
export function dropDryRun(transaction: Transaction): void {
  const { parts, isAccepted } = indexOf(transaction.market, stagedPartsTable);
  if (parts[0]?.isDryRun && !isAccepted) dropImport(transaction);
}
