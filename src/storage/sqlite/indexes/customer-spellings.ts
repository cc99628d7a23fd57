/**
 * Finds a customer's orders under any spelling of the customer's name. The main index of orders stores the name exactly
 * as the client sent it, which usually equals its normalised form (market/values/customer-key.ts). Orders with any
 * other spelling are also listed in the table `customer_spellings`, under the hash of the normalised name.
 */
import type { DatabaseSync } from "node:sqlite";
import { customerKey } from "../../../market/values/customer-key.ts";
import { hashOfText } from "./order-hashes.ts";

/** The hash of the customer's normalised name, or `null` if the name is already normalised. */
function normalisedHashIfDifferent(customer: string): number | null {
  const key = customerKey(customer);
  return key === customer ? null : hashOfText("customer", key);
}

export function spellingWriter(database: DatabaseSync): (customer: string, order: number) => void {
  const add = database.prepare("INSERT OR IGNORE INTO customer_spellings VALUES (?, ?)");
  return (customer, order) => {
    const hash = normalisedHashIfDifferent(customer);
    if (hash !== null) add.run(hash, order);
  };
}

/** Returns a function that deletes an order's row from `customer_spellings`. It is used when the customer is erased. */
export function spellingRemover(database: DatabaseSync): (customer: string, order: number) => void {
  const remove = database.prepare("DELETE FROM customer_spellings WHERE hash = +? AND number = +?");
  return (customer, order) => remove.run(normalisedHashIfDifferent(customer), order);
}
