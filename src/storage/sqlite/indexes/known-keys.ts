/**
 * Tracks which idempotency keys a store may have. The store adds each key that is appended. The keys that are already
 * in the database are loaded in the background, starting at `load` or at the first lookup. Until they are loaded, every
 * key counts as possibly stored. Expired keys are loaded too, because the store still returns their replies.
 */
import { OperatingFailure } from "../../../lib/failure.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { hashFromBlob } from "../tables/columns.ts";
import { KeyFilter } from "./key-filter.ts";

/**
 * A batch of idempotency keys from the database, concatenated at 16 bytes each, and the position at which the last one
 * was stored.
 */
export interface StoredKeys {
  readonly keys: Uint8Array;
  readonly last: number;
}

/**
 * Reads the next batch of idempotency keys stored after the position `after`. Resolves to `undefined` if there are
 * none.
 */
type ReadKeys = (after: number) => Promise<StoredKeys | undefined>;

export class KnownKeys {
  readonly #filter = new KeyFilter();
  readonly #read: ReadKeys;
  #file: "unread" | "reading" | "read" = "unread";
  #readThrough = 0;

  constructor(read: ReadKeys) {
    this.#read = read;
  }

  add(key: Hash128): void {
    this.#filter.add(key);
  }

  mayHave(key: Hash128): boolean {
    if (this.#file === "read") return this.#filter.mayHave(key);
    this.load();
    return true;
  }

  load(): void {
    if (this.#file === "unread") void this.#readFile();
  }

  async #readFile(): Promise<void> {
    this.#file = "reading";
    try {
      for (let part = await this.#read(this.#readThrough); part; part = await this.#read(part.last)) {
        const keys = Buffer.from(part.keys.buffer, part.keys.byteOffset, part.keys.length);
        for (let at = 0; at < keys.length; at += 16) this.add(hashFromBlob(keys, at));
        this.#readThrough = part.last;
      }
      this.#file = "read";
    } catch (error) {
      // The reader is overloaded or closed. The next lookup resumes the loading.
      if (!(error instanceof OperatingFailure)) throw error;
      this.#file = "unread";
    }
  }
}
