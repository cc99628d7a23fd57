/**
 * Lets another process read a snapshot of a replica's database. It writes nothing, and needs neither a running replica
 * nor its log.
 */

import { existsSync } from "node:fs";
import { unavailableFailure } from "../../lib/failure.ts";
import type { MarketState } from "../../market/state/state.ts";
import type { Snapshot } from "../store/port.ts";
import { snapshotState, statePartBytes } from "../store/snapshot-state.ts";
import { storeFile } from "./file/damage.ts";
import { openFromOtherProcess, type ReplicaIdentity, setUpOrClose } from "./file/database.ts";
import { withReadFailures } from "./file/file-failure.ts";
import { prepareQueries } from "./queries.ts";

export type FileSnapshot = Omit<Snapshot, "stateParts" | "close"> &
  Disposable & { readonly state: MarketState };

/**
 * Opens a snapshot of the database in `dir`. Throws `OperatingFailure` if the file is missing, is damaged,
 * belongs to another replica, or has no complete state.
 */
export function openFileSnapshot(dir: string, identity: ReplicaIdentity): FileSnapshot {
  const file = storeFile(dir);
  if (!existsSync(file)) throw unavailableFailure(`${file} does not exist`);
  const reading = <T>(read: () => T): T => withReadFailures(file, read);
  const opened = reading(() => openFromOtherProcess(file, identity));
  return setUpOrClose(opened, (database) => {
    const queries = reading(() => prepareQueries(database));
    const { partCount, ...entry } = reading(() => queries.openSnapshot(statePartBytes));
    const stateParts = Array.from({ length: partCount }, queries.snapshotPart);
    return {
      ...entry,
      state: reading(() => snapshotState({ stateParts })),
      rows: async (table, cursor, maxBytes) => reading(() => queries.snapshotRows(table, cursor, maxBytes)),
      [Symbol.dispose]: () => database[Symbol.dispose](),
    };
  });
}
