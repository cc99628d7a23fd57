/**
 * Reads a replica's log with the outcome of each command. The log does not store outcomes, so the commands are replayed
 * from the first entry against an empty in-memory market. If the log was compacted, its beginning is missing, so the
 * commands are returned without outcomes. The log is read twice: the first pass finds the rows that commands read, so
 * that the replay can save memory by keeping only those rows.
 */

import { join } from "node:path";
import { apply, type Command, decodeBatch, emptyMarket, type Reply, schema } from "../../app/schema.ts";
import type { Batch } from "../../market/core/apply.ts";
import type { Market } from "../../market/state/market.ts";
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

/** Applies entries to a market in memory and keeps the rows that later entries need. */
class Replay {
  readonly #market: Market = emptyMarket();
  readonly #rowCache: StoredRowCache;
  /**
   * The index of the last entry that can be replayed. The first pass over the log ended there, so later entries may
   * need rows that were not kept.
   */
  readonly through: number;

  /** `needed` lists the rows required to replay the log up to the index `through`. */
  constructor(needed: NeededRows, through: number) {
    this.#rowCache = new StoredRowCache(schema, needed);
    this.through = through;
  }

  /**
   * Applies one entry's commands and returns their replies. Call it for every entry in log order, beginning with the
   * first.
   */
  apply(batch: Batch<Command>): readonly Reply[] {
    const { replies, rows } = apply(this.#market, batch, this.#rowCache);
    this.#rowCache.remember(rows);
    return replies;
  }
}

/** Decodes an entry's commands. Returns `null` for an entry without commands. */
function decodeEntryBatch({ kind, payload }: Entry): Batch<Command> | null {
  return payload.length === 0 || kind === "membership" ? null : decodeBatch(payload);
}

async function prepareReplay(log: string, identity: ReplicaFiles["identity"]): Promise<Replay> {
  const needed = new NeededRows();
  let through = 0;
  await readLog(log, identity, (entry) => {
    for (const command of decodeEntryBatch(entry)?.commands ?? [])
      needed.add(schema.kindOf(command).loads(command));
    through = entry.index;
    return true;
  });
  return new Replay(needed, through);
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
  let replay: Replay | undefined = await prepareReplay(log, identity);
  let first: number | undefined;
  await readLog(log, identity, (entry) => {
    const { index, term, kind, payload } = entry;
    const members = kind === "membership" ? decodeMembership(payload) : undefined;
    const batch = decodeEntryBatch(entry);
    first ??= index;
    if (first > 1 || index > (replay?.through ?? 0)) replay = undefined;
    const committed = index <= through;
    const replies = committed && batch !== null ? replay?.apply(batch) : undefined;
    return each({ index, term, committed, members, batch, replies });
  });
}
