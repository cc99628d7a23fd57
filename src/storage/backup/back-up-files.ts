/** Takes a backup from the database of a replica that is stopped or has failed. It needs no log and no supervisor. */

import { setImmediate } from "node:timers/promises";
import { present } from "../../lib/assert.ts";
import { commandFailure } from "../../lib/command-line/command-failure.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { ReplicaIdentity } from "../sqlite/file/database.ts";
import { openFileSnapshot } from "../sqlite/file-snapshot.ts";
import { copiedShare } from "../state-copy/copy-state.ts";
import { type BackupOutput, BackupWriter } from "./backup-writer.ts";
import type { BackupContents, MarketOrigin } from "./metadata.ts";

const bytesPerRead = 512 * 1024;

/**
 * Writes a backup of the database in `directory` to `output`. Rejects with `CommandFailure`, with the error that
 * `output` throws, or with the abort reason of `signal`.
 */
export async function backUpFiles(
  { directory, identity }: { readonly directory: string; readonly identity: ReplicaIdentity },
  origin: MarketOrigin,
  output: BackupOutput,
  signal: AbortSignal = new AbortController().signal,
): Promise<BackupContents> {
  try {
    using snapshot = openFileSnapshot(directory, identity);
    const writer = new BackupWriter(output, origin);
    await writer.begin();
    const { nextOrder, position } = snapshot.state.counters;
    for (const table of ["orders", "cancellations", "journal", "answers"] as const) {
      const end = table === "orders" ? nextOrder : position;
      for (;;) {
        // Yield to the event loop, so that signal handlers can run.
        await setImmediate();
        signal.throwIfAborted();
        if (writer.progress[table] < end)
          output.onRows?.(table, copiedShare(snapshot.state, table, writer.progress[table]));
        const range = await snapshot.rows(table, writer.progress[table], bytesPerRead);
        // An encoded batch of rows begins with its row count, so a first byte of 0 means that the table has no more
        // rows.
        if (range[0] === 0) break;
        await writer.add(table, range);
      }
    }
    await writer.install(snapshot.index, snapshot.term, snapshot.state);
    return present(writer.contents, "the contents of a complete backup");
  } catch (error) {
    if (!(error instanceof OperatingFailure)) throw error;
    throw commandFailure(
      `The database in ${directory} cannot be backed up: ${error.message}`,
      "Name another replica with --from, or restore an earlier backup.",
    );
  }
}
