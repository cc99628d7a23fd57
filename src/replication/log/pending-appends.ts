/**
 * Tracks the log entries that this replica has appended but that are not yet delivered as committed. It keeps their
 * total size, and for each entry the token that the caller passed to `append`.
 */
import type { LogIndex, Term } from "../../lib/units.ts";
import type { CommittedEntry } from "./port.ts";

interface PendingAppend {
  readonly term: Term;
  readonly token: number;
  readonly bytes: number;
}

export class PendingAppends {
  readonly #appendsByIndex = new Map<LogIndex, PendingAppend>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  add(index: LogIndex, appended: PendingAppend): void {
    this.#appendsByIndex.set(index, appended);
    this.#bytes += appended.bytes;
  }

  /**
   * Stops tracking a committed entry, and returns the token that it was appended with. Returns `undefined` if this
   * replica did not append it, or if the token was already taken.
   */
  takeToken({ index, term }: Pick<CommittedEntry, "index" | "term">): number | undefined {
    const appended = this.#appendsByIndex.get(index);
    if (appended === undefined) return undefined;
    this.#forget(index, appended);
    return appended.term === term ? appended.token : undefined;
  }

  /** Stops tracking the entries at `index` and later, because they were removed from the log. */
  forgetFrom(index: LogIndex): void {
    for (const [at, appended] of this.#appendsByIndex) if (at >= index) this.#forget(at, appended);
  }

  /** Stops tracking the entries up to `index`, because a snapshot includes them and they will never be delivered. */
  forgetThrough(index: LogIndex): void {
    for (const [at, appended] of this.#appendsByIndex) if (at <= index) this.#forget(at, appended);
  }

  #forget(index: LogIndex, appended: PendingAppend): void {
    this.#appendsByIndex.delete(index);
    this.#bytes -= appended.bytes;
  }
}
