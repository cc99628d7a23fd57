/**
 * Reads a replica's log with the outcome of each command. The log does not store outcomes, so the commands are replayed
 * from the first entry against an empty in-memory market. If the log was compacted, its beginning is missing, so the
 * commands are returned without outcomes. The log is read twice: the first pass finds the rows that commands read, so
 * that the replay can save memory by keeping only those rows.
 */

import { join } from "node:path";
import { apply, type Command, decodeBatch, emptyMarket, type Reply, schema } from "../../app/schema.ts";
import type { Batch } from "../../market/core/apply.ts";
import { NeededRows, StoredRowCache } from "../../market/state/stored-rows.ts";
import { decodeMembership, type Membership } from "../../replication/raft/membership.ts";
import type { Entry } from "../../replication/raft/message.ts";
import { readLog } from "../../replication/wal/log-reader.ts";
import type { ReplicaFiles } from "./replica-files.ts";

export interface ReplayedEntry {
  readonly index: number;
  readonly term: number;
  /** Whether the replica knows that this entry is committed. */
  readonly committed: boolean;
  /** The new members of the Raft group, if this entry is a membership change. */
  readonly members: Membership | undefined;
  /** The entry's commands, or `null` for a new leader's no-op entry and for a membership change. */
  readonly batch: Batch<Command> | null;
  /** The reply to each command, or `undefined` if the outcomes are not known. */
  readonly replies: readonly Reply[] | undefined;
}

/** Decodes an entry's commands. Returns `null` for an entry without commands. */
function decodeEntryBatch({ kind, payload }: Entry): Batch<Command> | null {
  return payload.length === 0 || kind === "membership" ? null : decodeBatch(payload);
}

/**
 * Calls `each` with every entry of the log in order, until it returns false. `through` is the commit index. Entries
 * after it have no outcomes, because a leader may still replace them.
 */
export async function replayLog(
  { directory, identity }: ReplicaFiles,
  through: number,
  each: (entry: ReplayedEntry) => boolean,
): Promise<void> {
  const log = join(directory, "log");
  const needed = new NeededRows();
  // The first pass ends at this index, so later entries may need rows that the replay does not keep.
  let lastReplayable = 0;
  await readLog(log, identity, (entry) => {
    for (const command of decodeEntryBatch(entry)?.commands ?? [])
      needed.add(schema.kindOf(command).loads(command));
    lastReplayable = entry.index;
    return true;
  });

  const market = emptyMarket();
  const rowCache = new StoredRowCache(schema, needed);
  const replay = (batch: Batch<Command>): readonly Reply[] => {
    const { replies, rows } = apply(market, batch, rowCache);
    rowCache.remember(rows);
    return replies;
  };
  let first: number | undefined;
  await readLog(log, identity, (entry) => {
    const { index, term, kind, payload } = entry;
    const members = kind === "membership" ? decodeMembership(payload) : undefined;
    const batch = decodeEntryBatch(entry);
    first ??= index;
    const canReplay = first <= 1 && index <= lastReplayable;
    const committed = index <= through;
    const replies = canReplay && committed && batch !== null ? replay(batch) : undefined;
    return each({ index, term, committed, members, batch, replies });
  });
}
