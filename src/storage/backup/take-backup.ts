/**
 * Takes a backup of a running market. It copies the state of an order replica with the same protocol as another
 * replica would, while the market keeps taking orders. Followers are preferred, to spare the leader the work.
 */
import { OperatingFailure } from "../../lib/failure.ts";
import type { ServiceAddress } from "../../lib/net/address.ts";
import type { Random } from "../../lib/random.ts";
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { Hello } from "../../protocol/hello.ts";
import { sourceFailures } from "../../protocol/recovery-advice.ts";
import { type CopyEvent, copyState } from "../state-copy/copy-state.ts";
import { type BackupOutput, BackupWriter, RowsOfOtherState } from "./backup-writer.ts";
import type { Contents, Origin } from "./metadata.ts";

/** The replicas to copy from, and what the copy must include. */
export interface Sources {
  /** The state after this log entry includes every order acknowledged before `sources` was called. */
  readonly atLeast: LogIndex;
  /** The followers, which are tried first. */
  readonly followers: readonly ServiceAddress[];
  /** The leader, which is tried after the followers have sent nothing for a while. */
  readonly leader: ServiceAddress | undefined;
}

export interface TakeBackupOptions {
  readonly origin: Origin;
  readonly output: BackupOutput;
  /** Looks up the sources. It is called again after each failure, because processes and their ports change. */
  readonly sources: () => Promise<Sources>;
  readonly onEvent: (event: CopyEvent) => void;
  readonly signal: AbortSignal;
  readonly random: Random;
  /** Lets tests override the timeouts. */
  readonly times?: Readonly<Record<keyof typeof backupTimeouts, number>>;
}

export const backupTimeouts = {
  /** After the followers have sent nothing for this long, the leader is tried too. */
  followersMs: 10_000,
  /** After no replica has sent anything for this long, the backup fails. */
  allSourcesMs: 60_000,
} as const;

/** The sources have sent nothing for too long. */
class SourcesStalled extends Error {
  override readonly name = "SourcesStalled";
}

/**
 * Resolves once the whole backup is written. Rejects with `OperatingFailure`, the output's own failure, or the
 * signal's reason.
 */
export async function takeBackup(options: TakeBackupOptions): Promise<Contents> {
  const { origin, signal, times = backupTimeouts } = options;
  // Time spent writing does not count as silence of the sources, because the output may be slow.
  let wroteMs = performance.now();
  const silentMs = (): number => Math.max(0, performance.now() - wroteMs);
  const write = async (bytes: Uint8Array): Promise<void> => {
    wroteMs = Number.POSITIVE_INFINITY;
    await options.output.write(bytes);
    wroteMs = performance.now();
  };
  const writer = new BackupWriter({ write, restart: (why) => options.output.restart(why) }, origin);
  /** Whether the rows of every follower failed to match its state's hash. */
  let followersDamaged = false;
  while (writer.contents === undefined) {
    signal.throwIfAborted();
    const { atLeast, followers, leader } = await options.sources();
    if (silentMs() >= times.allSourcesMs) {
      throw new OperatingFailure(
        "unavailable",
        `${sourceFailures.unavailable}. \`status\` shows their condition.`,
      );
    }
    const sources = followersDamaged ? [] : followers;
    const includesLeader = sources.length === 0 || silentMs() >= times.followersMs;
    const peers = includesLeader && leader !== undefined ? [...sources, leader] : followers;
    const limitMs = includesLeader ? times.allSourcesMs : times.followersMs;
    try {
      await copyFrom(peers, atLeast, writer, options, () => limitMs - silentMs());
    } catch (error) {
      const isWrongData = error instanceof OperatingFailure && error.code === "wrong-data";
      if (!isWrongData) throw error;
      if (includesLeader) {
        const message = `${sourceFailures.damaged}. \`bazaar check --deep\` says how to rebuild it.`;
        throw new OperatingFailure("wrong-data", message, { cause: error });
      }
      followersDamaged = true;
      const message =
        "No follower's rows match its state hash (see `check --deep`). The leader is copied instead.";
      options.onEvent({ kind: "warning", message });
    }
  }
  return writer.contents;
}

/** Resolves when the backup is complete, or when `leftMs()` has run out and the sources should be looked up again. */
async function copyFrom(
  peers: readonly ServiceAddress[],
  atLeast: LogIndex,
  writer: BackupWriter,
  { origin, signal, random, onEvent }: TakeBackupOptions,
  leftMs: () => number,
): Promise<void> {
  const stalled = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const checkTime = (): void => {
    const left = leftMs();
    if (left <= 0) stalled.abort(new SourcesStalled());
    else timer = setTimeout(checkTime, left);
  };
  checkTime();
  const hello: Hello = { cluster: origin.cluster, role: "copier", name: "backup", id: 0, incarnation: 0 };
  try {
    await copyState({
      peers: () => peers,
      hello,
      store: {
        flush: () => Promise.resolve(),
        flushed: logIndex(0),
        beginCopy: async () => {
          await writer.begin();
          return writer;
        },
      },
      atLeast,
      onEvent,
      signal: AbortSignal.any([signal, stalled.signal]),
      random,
    });
  } catch (error) {
    // The rows written so far are kept, and the next source is asked only for the rest.
    if (!(error instanceof SourcesStalled || error instanceof RowsOfOtherState)) throw error;
  } finally {
    clearTimeout(timer);
  }
}
