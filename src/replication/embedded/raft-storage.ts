/**
 * Carries out the disk operations that the Raft core requests: writes, log resets and reads of old entries.
 *
 * Each write has a sequence number, its *ticket*. A ticket is reported back to the core once its write and all earlier
 * writes are durable. When one group commit completes many writes, only the last ticket is reported, which implies the
 * earlier ones.
 */
import { unreachable } from "../../lib/assert.ts";
import type { Random } from "../../lib/random.ts";
import type { EntryId } from "../log/port.ts";
import type { Effect, HardState, Input } from "../raft/effect.ts";
import { logLimits } from "../raft/log-limits.ts";
import { IncarnationOutdated, skipPastIncarnation } from "../wal/incarnation.ts";
import type { LogDirectory } from "../wal/log-directory.ts";
import type { WriteAheadLog } from "../wal/write-ahead-log.ts";
import { writeVote } from "./vote-record.ts";

type EffectOfKind<Kind extends Effect["kind"]> = Extract<Effect, { readonly kind: Kind }>;

export type StorageEffect = EffectOfKind<
  "persist" | "reset" | "fetch" | "recovered" | "doubt-cleared" | "stale-incarnation"
>;

export interface RaftStorageOwner {
  readonly random: Random;
  /** The incarnation number of this process. */
  readonly incarnation: number;
  /** Passes an input to the Raft core. It is never called synchronously from a method of this class. */
  step(input: Input): void;
  onEvent(event: { readonly kind: "recovered" | "life-outlived" }): void;
  onFatal(error: unknown): void;
}

export class RaftStorage {
  readonly #wal: WriteAheadLog;
  readonly #directory: LogDirectory;
  readonly #owner: RaftStorageOwner;
  /** The ticket (sequence number) of the last write that the write-ahead log has completed. */
  #lastWrittenTicket = 0;
  #lastReportedTicket = 0;
  /**
   * The sequence numbers ("tickets") of writes that do not count as durable yet, because the separate file that stores
   * the vote still has to be updated.
   */
  readonly #ticketsAwaitingVoteFile = new Set<number>();
  #pendingVoteWrites: Promise<void> = Promise.resolve();
  #pendingReset: Promise<void> = Promise.resolve();
  #isReportScheduled = false;
  #restarting = false;

  /** The term and vote as of the newest write. */
  #hardState: HardState;

  constructor(wal: WriteAheadLog, hardState: HardState, directory: LogDirectory, host: RaftStorageOwner) {
    this.#wal = wal;
    this.#hardState = hardState;
    this.#directory = directory;
    this.#owner = host;
  }

  perform(effect: StorageEffect): void {
    switch (effect.kind) {
      case "persist":
        return this.#persist(effect);
      case "reset":
        this.#pendingReset = this.#reset(effect);
        return this.#exitOnFailure(this.#pendingReset);
      case "fetch":
        return this.#exitOnFailure(this.#fetchEntries(effect));
      case "recovered":
        return this.#exitOnFailure(this.#endRecovery());
      case "doubt-cleared":
        return this.#exitOnFailure(this.#wal.diskSpaceWaiter.retry(() => this.#wal.clearCut()));
      case "stale-incarnation":
        return this.#exitOnFailure(this.#restartWithNewerIncarnation(effect.newestKnown));
      default:
        unreachable(effect);
    }
  }

  #exitOnFailure(task: Promise<unknown>): void {
    task.catch((error: unknown) => this.#owner.onFatal(error));
  }

  #persist({ ticket, hardState, entries }: EffectOfKind<"persist">): void {
    const members = entries.findLast(({ kind }) => kind === "membership");
    if (hardState === undefined && members === undefined) {
      this.#wal.write({ entries }, () => this.#onWriteCompleted(ticket));
      return;
    }
    this.#hardState = hardState ?? this.#hardState;
    const vote = this.#hardState;
    this.#ticketsAwaitingVoteFile.add(ticket);
    this.#wal.write(hardState === undefined ? { entries } : { hardState, entries }, () => {
      this.#writeVoteFile(ticket, vote, members);
      this.#onWriteCompleted(ticket);
    });
  }

  /** Empties the log so that it continues after `base`. Later writes wait until this is done. */
  async #reset({ ticket, base, hardState }: EffectOfKind<"reset">): Promise<void> {
    this.#ticketsAwaitingVoteFile.add(ticket);
    this.#hardState = hardState;
    await this.#wal.reset(base, hardState);
    // The vote file also names the log's newest membership entry. Use `base` for that, because the reset has discarded
    // all earlier entries.
    this.#writeVoteFile(ticket, hardState, base);
    this.#onWriteCompleted(ticket);
  }

  /** Resolves when no reset is in progress. Does not resolve after a failure. */
  get resetCompleted(): Promise<void> {
    return this.#pendingReset;
  }

  #writeVoteFile(ticket: number, hardState: HardState, members: EntryId | undefined): void {
    this.#pendingVoteWrites = this.#pendingVoteWrites
      .then(() => this.#wal.diskSpaceWaiter.retry(() => writeVote(this.#directory, hardState, members)))
      .then((recorded) => {
        if (!recorded) return;
        this.#ticketsAwaitingVoteFile.delete(ticket);
        this.#onWriteCompleted(this.#lastWrittenTicket);
      });
    this.#exitOnFailure(this.#pendingVoteWrites);
  }

  #onWriteCompleted(ticket: number): void {
    this.#lastWrittenTicket = ticket;
    if (this.#isReportScheduled) return;
    this.#isReportScheduled = true;
    queueMicrotask(() => {
      this.#isReportScheduled = false;
      const through = Math.min(
        this.#lastWrittenTicket,
        ...[...this.#ticketsAwaitingVoteFile].map((waiting) => waiting - 1),
      );
      if (through <= this.#lastReportedTicket) return;
      this.#lastReportedTicket = through;
      this.#owner.step({ kind: "persisted", ticket: through });
    });
  }

  async #fetchEntries({ peer, from }: EffectOfKind<"fetch">): Promise<void> {
    // Report no entries if they were compacted meanwhile. The Raft core notices the compaction by itself.
    const entries = (await this.#wal.read(from, logLimits.appendBytes)) ?? [];
    this.#owner.step({ kind: "fetched", peer, from, entries });
  }

  async #endRecovery(): Promise<void> {
    if (!(await this.#wal.diskSpaceWaiter.retry(() => this.#wal.clearRecovering()))) return;
    this.#owner.step({ kind: "recovered" });
    this.#owner.onEvent({ kind: "recovered" });
  }

  /**
   * Makes this process exit, after ensuring that the next start uses an incarnation number above any that the peers
   * have seen.
   */
  async #restartWithNewerIncarnation(newestKnown: number): Promise<void> {
    if (this.#restarting) return;
    this.#restarting = true;
    const { random, incarnation } = this.#owner;
    const skip = (): Promise<void> => skipPastIncarnation(this.#directory, newestKnown, random);
    if (!(await this.#wal.diskSpaceWaiter.retry(skip))) return;
    this.#owner.onEvent({ kind: "life-outlived" });
    throw new IncarnationOutdated(incarnation, newestKnown);
  }

  /**
   * Closes the write-ahead log. Writes of small files (such as the vote file) that are waiting for disk space are
   * abandoned.
   */
  async close(): Promise<void> {
    this.#wal.diskSpaceWaiter.close();
    await this.#wal.close();
    // Wait until any votes in the log's last writes have also been written to the separate vote file.
    await this.#pendingVoteWrites.catch(() => {});
  }
}
