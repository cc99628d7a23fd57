/**
 * Reads a replica's log directly from its files or from an external engine (etcd or PostgreSQL), without asking the
 * replica process. It never writes.
 */
import { join } from "node:path";
import { systemErrorCode } from "../../lib/failure.ts";
import { logIndex, term } from "../../lib/units.ts";
import { engineLimits } from "../../replication/external/port/engine-times.ts";
import type { EntryId } from "../../replication/log/port.ts";
import type { Entry } from "../../replication/raft/message.ts";
import { WalDamaged } from "../../replication/wal/damage.ts";
import { checkFormat } from "../../replication/wal/format-record.ts";
import { LogDirectory } from "../../replication/wal/log-directory.ts";
import { readLog } from "../../replication/wal/log-reader.ts";
import type { ReadStoredLog } from "../../storage/archive/comparison/compare-log.ts";
import type { ReplicaFiles } from "./replica-files.ts";

const logStart: EntryId = { index: logIndex(0), term: term(0) };

/** Replaces a membership change with an empty entry, which is how the market and the backup archive see it. */
const withoutMembershipPayload = (entry: Entry): Entry =>
  entry.kind === "membership" ? { ...entry, payload: new Uint8Array(0) } : entry;

export function fileLogReader({ directory, identity }: ReplicaFiles): ReadStoredLog {
  return (from, each) =>
    readLog(join(directory, "log"), identity, (entry) => each(withoutMembershipPayload(entry)), from).catch(
      (error: unknown) => {
        if (error instanceof WalDamaged || systemErrorCode(error) !== undefined) return logStart;
        throw error;
      },
    );
}

/** Whether a start has replaced the replica's lost log by one that the other replicas have yet to fill. */
export const awaitsLog = ({ directory, identity }: ReplicaFiles): Promise<boolean> =>
  checkFormat(new LogDirectory(join(directory, "log")), identity).then(
    ({ recovering }) => recovering,
    // A log without a readable format is no such replacement. The replica's start reports it.
    () => false,
  );

/** Whether the replica has a log that has ever had an entry, and is not the replacement for a lost one. */
export async function hasLog(files: ReplicaFiles): Promise<boolean> {
  if (await awaitsLog(files)) return false;
  let hasEntry = false;
  const base = await fileLogReader(files)(0, () => {
    hasEntry = true;
    return false;
  });
  return hasEntry || base.index > 0;
}

/**
 * Returns a reader for a log kept in etcd or PostgreSQL. Its reads reject with `CommandFailure` if that server cannot
 * be reached.
 */
export function externalLogReader(url: string): ReadStoredLog {
  return async (from, each) => {
    const { withEngine } = await import("../supervisor/hosts/shared-market.ts");
    let next = from;
    return await withEngine(url, async (engine) => {
      const { base = logStart, last = 0 } = (await engine.read()) ?? {};
      for (next = Math.max(next, base.index + 1); next <= last;) {
        const firstRequested = next;
        for (const chunk of await engine.chunks(logIndex(next - 1), engineLimits.readBytes)) {
          if (chunk.first > next) break;
          for (const payload of chunk.payloads.slice(next - chunk.first))
            if (!each({ index: logIndex(next++), term: chunk.term, payload })) return base;
        }
        // No entry came back: the etcd or PostgreSQL node that answered is lagging, or the leader has just trimmed the
        // entry. Throwing makes `withEngine` retry.
        if (next === firstRequested)
          throw new Error(`etcd or PostgreSQL did not return entry ${next} of the log`);
      }
      return base;
    });
  };
}
