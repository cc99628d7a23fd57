/**
 * Finds a customer's orders however the customer was spelled. The index of orders has each customer exactly as the
 * client sent it, which usually equals the normalised form (market/values/customer-key.ts). The table
 * `customer_spellings` lists the other orders, under the hash of the normalised form.
 */
import type Database from "better-sqlite3";
import { customerKey } from "../../../market/values/customer-key.ts";
import { hashOfText } from "./order-runs.ts";

const insertSpellingSql = "INSERT OR IGNORE INTO customer_spellings";

/** The hash of the customer's normalised form, or `null` if the customer is already spelled that way. */
function keyHashIfVariant(customer: string): number | null {
  const key = customerKey(customer);
  return key === customer ? null : hashOfText("customer", key);
}

export function spellingWriter(database: Database.Database): (customer: string, order: number) => void {
  const add = database.prepare(`${insertSpellingSql} VALUES (?, ?)`);
  return (customer, order) => {
    const hash = keyHashIfVariant(customer);
    if (hash !== null) add.run(hash, order);
  };
}

/** Returns a function that deletes an order's row from `customer_spellings`. It is used when the customer is erased. */
export function spellingRemover(database: Database.Database): (customer: string, order: number) => void {
  const remove = database.prepare("DELETE FROM customer_spellings WHERE hash = +? AND number = +?");
  return (customer, order) => remove.run(keyHashIfVariant(customer), order);
}

/**
 * Fills `customer_spellings` for orders that were written by an older program, which did not maintain that table. This
 * scans all orders.
 */
export function backfillCustomerSpellings(database: Database.Database): void {
  database.function("hash_if_misspelled", (customer) => keyHashIfVariant(String(customer)));
  // `INSERT OR IGNORE` also skips the orders whose hash is NULL, because their customer is already in normalised form.
  database.exec(
    `${insertSpellingSql} SELECT hash_if_misspelled(customer), number FROM orders WHERE customer IS NOT NULL`,
  );
}
