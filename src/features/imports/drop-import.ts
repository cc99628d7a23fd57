/** Discards the uploaded parts of an import that will not be applied. */
import { rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { removeRows, type Transaction } from "../../market/state/transaction.ts";
import { ImportReservations } from "./reserved.ts";
import { importerTable, stagedPartsTable } from "./tables.ts";

export function dropImport(transaction: Transaction): void {
  const importing = tableIndexOf(transaction.market, stagedPartsTable);
  for (const { position } of [...importing.parts]) removeRows(transaction, stagedPartsTable, position);
  importing.reserved = new ImportReservations();
  if (rowsOf(transaction.market, importerTable).size > 0) removeRows(transaction, importerTable, 1);
}

/**
 * Discards the uploaded parts of an import's dry run, so that they do not block item edits or a real import. Before
 * rules version 9, a dry run's parts cannot be recognised, so nothing is discarded.
 */
export function dropDryRun(transaction: Transaction): void {
  const { parts, isAccepted } = tableIndexOf(transaction.market, stagedPartsTable);
  if (parts[0]?.isDryRun && !isAccepted) dropImport(transaction);
}
