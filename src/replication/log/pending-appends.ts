/** The entries that this member appended and has not yet delivered: their tokens and their total size. */
import type { LogIndex, Term } from "../../lib/units.ts";
import type { CommittedEntry } from "./port.ts";

interface PendingAppend {
  readonly term: Term;
  readonly token: number;
  readonly bytes: number;
}

export class PendingAppends {
  readonly #appended = new Map<LogIndex, PendingAppend>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  add(index: LogIndex, appended: PendingAppend): void {
    this.#appended.set(index, appended);
    this.#bytes += appended.bytes;
  }

  /** The token of a committed entry, if it is the same entry that was appended here. Returned only once. */
  takeToken({ index, term }: Pick<CommittedEntry, "index" | "term">): number | undefined {
    const appended = this.#appended.get(index);
    if (appended === undefined) return undefined;
    this.#forget(index, appended);
    return appended.term === term ? appended.token : undefined;
  }

  /** The entries from `index` on were removed from the log. */
  forgetFrom(index: LogIndex): void {
    for (const [at, appended] of this.#appended) if (at >= index) this.#forget(at, appended);
  }

  /** The store includes all entries up to `index`, so they will not be delivered any more. */
  forgetThrough(index: LogIndex): void {
    for (const [at, appended] of this.#appended) if (at <= index) this.#forget(at, appended);
  }

  #forget(index: LogIndex, appended: PendingAppend): void {
    this.#appended.delete(index);
    this.#bytes -= appended.bytes;
  }
}
