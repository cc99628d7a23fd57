/** Reads what the servers of a running market have stored, for `demo` and `evaluate`. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { openDatabaseAtPosition } from "../../src/processes/inspection/replica-files.ts";
import type { Market } from "./market.ts";

/** Returns each order line in the database of one of Bazaar's replicas, with its order's fields. */
export async function readStoredLines(market: Market, replica: string) {
  const database = await openDatabaseAtPosition(market.data, replica);
  try {
    return [...database.orders(database.position)].flatMap(({ order }) =>
      order.lines.map((line) => ({ ...order, ...line })),
    );
  } finally {
    database.close();
  }
}

/** Returns the text of a published server's file, which is empty if there is none yet. */
export function readServerFile(market: Market, server: string, file: string): string {
  const path = join(market.replicaDirectory(server), file);
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}
