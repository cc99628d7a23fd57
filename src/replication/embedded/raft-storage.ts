/**
 * Carries out the Raft core's disk effects: writes, log resets and reads of old entries.
 *
 * Each write has a sequence number, its *ticket*. A ticket is reported back to the core once its write and all earlier
 * writes are durable. One group commit completes many writes. Only the last ticket is then reported, which implies the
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

export interface StorageHost {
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
  readonly #host: StorageHost;
  /** The ticket (sequence number) of the last write that the write-ahead log has completed. */
  #logged = 0;
  #reported = 0;
  /**
   * The tickets (sequence numbers) of writes that are not durable yet because the separate vote file still has to be
   * updated.
   */
  readonly #votes = new Set<number>();
  #recording: Promise<void> = Promise.resolve();
  #resetting: Promise<void> = Promise.resolve();
  #scheduled = false;
  #restarting = false;

  /** The term and vote as of the newest write. */
  #hardState: HardState;

  constructor(wal: WriteAheadLog, hardState: HardState, directory: LogDirectory, host: StorageHost) {
    this.#wal = wal;
    this.#hardState = hardState;
    this.#directory = directory;
    this.#host = host;
  }

  perform(effect: StorageEffect): void {
    switch (effect.kind) {
      case "persist":
        return this.#persist(effect);
      case "reset":
        this.#resetting = this.#reset(effect);
        return this.#watch(this.#resetting);
      case "fetch":
        return this.#watch(this.#fetch(effect));
      case "recovered":
        return this.#watch(this.#endRecovery());
      case "doubt-cleared":
        return this.#watch(this.#wal.space.retry(() => this.#wal.clearCut()));
      case "stale-incarnation":
        return this.#watch(this.#restartWithNewerIncarnation(effect.newestKnown));
      default:
        unreachable(effect);
    }
  }

  #watch(task: Promise<unknown>): void {
    task.catch((error: unknown) => this.#host.onFatal(error));
  }

  #persist({ ticket, hardState, entries }: EffectOfKind<"persist">): void {
    const members = entries.findLast(({ kind }) => kind === "membership");
    if (hardState === undefined && members === undefined) {
      this.#wal.write({ entries }, () => this.#done(ticket));
      return;
    }
    this.#hardState = hardState ?? this.#hardState;
    const vote = this.#hardState;
    this.#votes.add(ticket);
    this.#wal.write(hardState === undefined ? { entries } : { hardState, entries }, () => {
      this.#recordVote(ticket, vote, members);
      this.#done(ticket);
    });
  }

  /** Empties the log so that it continues after `base`. Later writes wait until this is done. */
  async #reset({ ticket, base, hardState }: EffectOfKind<"reset">): Promise<void> {
    this.#votes.add(ticket);
    this.#hardState = hardState;
    await this.#wal.reset(base, hardState);
    // Record `base` in place of the newest membership entry, because the reset has discarded all earlier entries.
    this.#recordVote(ticket, hardState, base);
    this.#done(ticket);
  }

  /** Resolves when no reset is in progress. Does not resolve after a failure. */
  get resetCompleted(): Promise<void> {
    return this.#resetting;
  }

  #recordVote(ticket: number, hardState: HardState, members: EntryId | undefined): void {
    this.#recording = this.#recording
      .then(() => this.#wal.space.retry(() => writeVote(this.#directory, hardState, members)))
      .then((recorded) => {
        if (!recorded) return;
        this.#votes.delete(ticket);
        this.#done(this.#logged);
      });
    this.#watch(this.#recording);
  }

  #done(ticket: number): void {
    this.#logged = ticket;
    if (this.#scheduled) return;
    this.#scheduled = true;
    queueMicrotask(() => {
      this.#scheduled = false;
      const through = Math.min(this.#logged, ...[...this.#votes].map((waiting) => waiting - 1));
      if (through <= this.#reported) return;
      this.#reported = through;
      this.#host.step({ kind: "persisted", ticket: through });
    });
  }

  async #fetch({ peer, from }: EffectOfKind<"fetch">): Promise<void> {
    // Report no entries if they were compacted meanwhile. The Raft core notices the compaction by itself.
    const entries = (await this.#wal.read(from, logLimits.appendBytes)) ?? [];
    this.#host.step({ kind: "fetched", peer, from, entries });
  }

  async #endRecovery(): Promise<void> {
    if (!(await this.#wal.space.retry(() => this.#wal.clearRecovering()))) return;
    this.#host.step({ kind: "recovered" });
    this.#host.onEvent({ kind: "recovered" });
  }

  /**
   * Makes this process exit, after ensuring that the next start uses an incarnation number above any that the peers
   * have seen.
   */
  async #restartWithNewerIncarnation(newestKnown: number): Promise<void> {
    if (this.#restarting) return;
    this.#restarting = true;
    const { random, incarnation } = this.#host;
    const skip = (): Promise<void> => skipPastIncarnation(this.#directory, newestKnown, random);
    if (!(await this.#wal.space.retry(skip))) return;
    this.#host.onEvent({ kind: "life-outlived" });
    throw new IncarnationOutdated(incarnation, newestKnown);
  }

  /**
   * Closes the write-ahead log. Writes of small files (such as the vote file) that are waiting for disk space are
   * abandoned.
   */
  async close(): Promise<void> {
    this.#wal.space.close();
    await this.#wal.close();
    // The log's last writes may have contained votes. Wait until those are also in the vote file.
    await this.#recording.catch(() => {});
  }
}
