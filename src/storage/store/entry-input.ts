/**
 * Prepares the input for applying log entries: decodes their commands, and loads the stored rows that those commands
 * read.
 */

import { type Command, decodeBatch, schema } from "../../app/schema.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { LogIndex } from "../../lib/units.ts";
import type { Batch } from "../../market/core/apply.ts";
import { batchKeysToLookUp, keysToLookUp } from "../../market/core/idempotency-keys.ts";
import type { Market } from "../../market/state/market.ts";
import { NeededRows, StoredRowCache } from "../../market/state/stored-rows.ts";
import type { RequestId } from "../../market/values/request-id.ts";
import type { Store } from "./port.ts";

/** Decodes a log entry. The log verifies checksums, so an entry that cannot be decoded was written by a newer version. */
export function decodeLogEntry(payload: Uint8Array, index: LogIndex): Batch<Command> {
  try {
    return decodeBatch(payload);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new OperatingFailure(
      "wrong-data",
      `Entry ${index} of the log was written by a newer version of the program (${error.message}). Install that version again.`,
      { cause: error },
    );
  }
}

/**
 * Loads the stored data that these entries need: the replies to their idempotency keys, and the rows that their commands
 * read.
 */
export async function loadRowsForEntries(
  { store, market }: { readonly store: Store; readonly market: Market },
  entries: readonly { readonly batch: Batch<Command> | undefined }[],
): Promise<StoredRowCache> {
  const ids: RequestId[] = [];
  const needed = new NeededRows();
  for (const { batch } of entries) {
    for (const command of batch?.commands ?? []) {
      if ("id" in command) ids.push(command.id);
      needed.add(schema.kindOf(command).loads(command));
    }
  }
  const known = new StoredRowCache(schema, needed);
  // Do not look up orders numbered `nextOrder` or higher. They are not in the store: either these entries create them,
  // or they do not exist.
  const placed = [...needed.orders].filter((number) => number < market.nextOrder);
  const learnAnswers = async (keys: readonly Hash128[]): Promise<void> => {
    if (keys.length === 0) return;
    for (const answer of await store.answers(keys)) if (answer !== undefined) known.rememberAnswer(answer);
  };
  const [orders] = await Promise.all([
    placed.length === 0 ? [] : store.ordersNumbered(placed),
    learnAnswers(keysToLookUp(ids)),
  ]);
  await learnAnswers(batchKeysToLookUp(ids, known));
  if (needed.journal.size > 0)
    for (const row of await store.journalRows([...needed.journal]))
      if (row !== undefined) known.rememberJournalRow(row);
  for (const order of orders) if (order !== undefined) known.rememberOrder(order);
  return known;
}
