/**
 * Groups submitted commands into log entries. While entries are in flight, further commands collect for the next entry.
 * So the size of entries adapts to the load, and no command waits while the log is idle.
 */

import { type Command, encodeBatch, estimateCommandWork, schema } from "../../app/schema.ts";
import { DurationHistogram } from "../../lib/duration-histogram.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { Term } from "../../lib/units.ts";
import type { Market } from "../../market/state/market.ts";
import { workPerExtraStockSource, workPerTurn } from "../../market/values/work.ts";
import type { FrontendLink } from "./frontend-link.ts";

const proposalLimits = {
  /**
   * The maximum number of entries that are appended but not yet committed. With a higher limit, each entry batches
   * fewer orders, which raises the cost per order. With a limit of 1, the disk idles while the next entry is formed.
   */
  entriesInFlight: 2,
  /**
   * The maximum estimated cost of applying one entry. Replicas apply an entry without yielding to the event loop, so a
   * large batch is split over several entries.
   */
  workPerEntry: workPerTurn,
  bytesPerEntry: 1024 * 1024,
  /**
   * Limits on the number and size of the commands that are queued for an entry. A command refused by these limits has
   * certainly had no effect.
   */
  waitingCommands: 100_000,
  waitingBytes: 64 * 1024 * 1024,
  /**
   * The maximum work (estimated cost to apply) of clients' queued commands, which amounts to a few seconds. Further
   * commands would miss their deadlines.
   */
  waitingWork: 3_000_000,
} as const;

/** The connection that submitted a command, and its correlation id there. The replica's own commands have no submitter. */
export interface Submitter {
  readonly link: FrontendLink;
  readonly correlationId: number;
}

interface Proposal {
  readonly bytes: Uint8Array;
  readonly command: Command;
  /**
   * The estimated cost of applying this command, as added to `#waitingWork` when it was queued. The cost is estimated
   * again when the command is put into a log entry, because items may have changed meanwhile.
   */
  readonly work: number;
  readonly submitter: Submitter | undefined;
}

/** An entry proposed by this replica, kept until it is committed. */
export interface ProposedEntry {
  readonly at: number;
  /** When the entry was appended, in monotonic milliseconds. */
  readonly appendedMs: number;
  readonly commands: readonly Command[];
  readonly submitters: readonly (Submitter | undefined)[];
}

export interface ProposalsOwner {
  readonly market?: Market;
  /** The term in which this replica may append; `undefined` if it may not. */
  fence(): Term | undefined;
  /**
   * Appends an entry to the log. `payload` is the encoding of `commands`. Throws `OperatingFailure` if the log cannot
   * accept the entry.
   */
  append(payload: Uint8Array, commands: readonly Command[], fence: Term, token: number): void;
  /** Returns the current Unix time in milliseconds, which is recorded in each entry as `at`. */
  wallClock(): number;
  /**
   * If the command cancels or returns an order, this gives that order's size, if known. The size is the number of
   * (item, location) pairs in the order, where a bundle's components count as items. It is used to estimate the
   * command's cost.
   */
  partsOfOrder?(command: Command): number | undefined;
  /** Overrides `limits.workPerEntry` with a lower limit, for tests. */
  readonly entryWork?: number | undefined;
}

export class Proposals {
  /** A histogram of commit latency: the time from appending an entry until the log delivers it as committed. */
  readonly durations = new DurationHistogram();
  readonly #owner: ProposalsOwner;
  #waiting: Proposal[] = [];
  #waitingBytes = 0;
  /** The total work (estimated cost to apply) of the queued commands that came from front-ends. */
  #waitingWork = 0;
  readonly #entriesInFlight = new Map<number, ProposedEntry>();
  #lastToken = 0;
  #isProposalScheduled = false;

  constructor(host: ProposalsOwner) {
    this.#owner = host;
  }

  /** The number of queued commands that are not in an entry yet. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** Queues a command for the log. `bytes` is its encoding. The submitter always gets a reply or a failure. */
  add(command: Command, bytes: Uint8Array, submitter: Submitter | undefined): void {
    const isBusy = submitter !== undefined && this.#waitingWork >= proposalLimits.waitingWork;
    if (
      isBusy ||
      this.#waiting.length >= proposalLimits.waitingCommands ||
      this.#waitingBytes >= proposalLimits.waitingBytes
    ) {
      submitter?.link.fail(submitter.correlationId, "unavailable");
      return;
    }
    const proposal = {
      command,
      bytes,
      submitter,
      work: submitter === undefined ? 0 : this.#estimateWork(command),
    };
    this.#waitingWork += proposal.work;
    // A tick goes to the front of the queue. Holds expire after a number of ticks, so a hold that overtook a delayed
    // tick would expire a second early.
    if (command.kind === "tick") this.#waiting.unshift(proposal);
    else if (submitter === undefined && schema.kindOf(command).propose) this.#addBehindTick(proposal);
    else this.#waiting.push(proposal);
    this.#waitingBytes += bytes.length;
    this.#scheduleProposal();
  }

  /**
   * Queues one of the leader's own commands right behind the tick, ahead of clients' commands. The leader computes such
   * commands from the current state, for example to admit buyers. If one of the same kind is still queued from an
   * earlier tick, it is replaced.
   */
  #addBehindTick(proposal: Proposal): void {
    const older = this.#waiting.findIndex(({ command }) => command.kind === proposal.command.kind);
    if (older >= 0) this.#waitingBytes -= this.#waiting.splice(older, 1)[0]?.bytes.length ?? 0;
    this.#waiting.splice(1, 0, proposal);
  }

  /**
   * Call this when a proposed entry is committed. It removes and returns the entry that `token` identifies, or returns
   * `undefined` if `abandon` has already dropped it.
   */
  take(token: number): ProposedEntry | undefined {
    const proposed = this.#entriesInFlight.get(token);
    this.#entriesInFlight.delete(token);
    if (proposed !== undefined) this.durations.add(performance.now() - proposed.appendedMs);
    if (this.#waiting.length > 0) this.#scheduleProposal();
    return proposed;
  }

  /**
   * Fails all pending commands when leadership ends: appended ones with `outcome-unknown`, and queued ones, which
   * certainly had no effect, with `not-leader`.
   */
  abandon(): void {
    for (const { submitters } of this.#entriesInFlight.values()) {
      for (const submitter of submitters) submitter?.link.fail(submitter.correlationId, "outcome-unknown");
    }
    this.#entriesInFlight.clear();
    this.#refuseWaiting("not-leader");
  }

  /** Defers proposing to a microtask, so that all commands of one frame go into one entry. */
  #scheduleProposal(): void {
    if (this.#isProposalScheduled) return;
    this.#isProposalScheduled = true;
    queueMicrotask(() => {
      this.#isProposalScheduled = false;
      this.#propose();
    });
  }

  /**
   * A second entry begins only if it is full, or has at least as many commands as the one in flight. A small entry would
   * cost every replica a sync, and keep the following commands waiting. In return, a lone command that arrives just after
   * a burst waits for two commits.
   */
  get #mayBeginEntry(): boolean {
    if (this.#entriesInFlight.size >= proposalLimits.entriesInFlight) return false;
    const [oldest] = this.#entriesInFlight.values();
    const isFull =
      this.#waitingWork >= proposalLimits.workPerEntry || this.#waitingBytes >= proposalLimits.bytesPerEntry;
    return isFull || this.#waiting.length >= (oldest?.commands.length ?? 1);
  }

  #propose(): void {
    while (this.#mayBeginEntry) {
      const fence = this.#owner.fence();
      if (fence === undefined) {
        this.#refuseWaiting("not-leader");
        return;
      }
      const entry = this.#takeNextEntry();
      const at = this.#owner.wallClock();
      const token = ++this.#lastToken;
      const payload = encodeBatch(
        at,
        entry.map((proposal) => proposal.bytes),
      );
      const commands = entry.map((proposal) => proposal.command);
      const submitters = entry.map((proposal) => proposal.submitter);
      this.#entriesInFlight.set(token, { at, appendedMs: performance.now(), commands, submitters });
      try {
        this.#owner.append(payload, commands, fence, token);
      } catch (error) {
        if (!(error instanceof OperatingFailure)) throw error;
        this.#entriesInFlight.delete(token);
        for (const { submitter } of entry) submitter?.link.fail(submitter.correlationId, error.code);
      }
    }
  }

  #estimateWork(command: Command): number {
    return (
      estimateCommandWork(command, this.#owner.market) +
      workPerExtraStockSource * (this.#owner.partsOfOrder?.(command) ?? 0)
    );
  }

  #takeNextEntry(): readonly Proposal[] {
    const waiting = this.#waiting;
    const { entryWork = proposalLimits.workPerEntry } = this.#owner;
    let count = 0;
    let bytes = 0;
    let work = 0;
    for (; count < waiting.length; count++) {
      const proposal = waiting[count] as Proposal;
      const { length } = proposal.bytes;
      work += this.#estimateWork(proposal.command);
      if (count > 0 && (work > entryWork || bytes + length > proposalLimits.bytesPerEntry)) break;
      bytes += length;
      this.#waitingWork -= proposal.work;
    }
    this.#waitingBytes -= bytes;
    this.#waiting = waiting.slice(count);
    return count === waiting.length ? waiting : waiting.slice(0, count);
  }

  #refuseWaiting(code: "not-leader"): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#waitingWork = 0;
    for (const { submitter } of waiting) submitter?.link.fail(submitter.correlationId, code);
  }
}
