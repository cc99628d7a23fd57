/**
 * Finds a customer's orders in every spelling. The index of orders has each customer as sent, which for most orders is
 * the normalised customer key (market/values/customer-key.ts). The table `customer_spellings` lists the remaining
 * orders under the hash of the key.
 */
import type Database from "better-sqlite3";
import { customerKey } from "../../../market/values/customer-key.ts";
import { hashOfText } from "./order-runs.ts";

const insertSpellingSql = "INSERT OR IGNORE INTO customer_spellings";

/** The hash of the customer's normalised key, or `null` if the customer is already spelled like that key. */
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

/** Returns a function that removes the spelling of an order's customer when the customer is erased. */
export function spellingRemover(database: Database.Database): (customer: string, order: number) => void {
  const remove = database.prepare("DELETE FROM customer_spellings WHERE hash = +? AND number = +?");
  return (customer, order) => remove.run(keyHashIfVariant(customer), order);
}

/** Adds the orders that a program without this table has written. Reads all orders. */
export function indexEarlierSpellings(database: Database.Database): void {
  database.function("hash_if_misspelled", (customer) => keyHashIfVariant(String(customer)));
  // IGNORE also skips the rows with NULL.
  database.exec(
    `${insertSpellingSql} SELECT hash_if_misspelled(customer), number FROM orders WHERE customer IS NOT NULL`,
  );
}
