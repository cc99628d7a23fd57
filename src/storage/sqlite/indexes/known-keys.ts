/**
 * An in-memory Bloom filter that tells whether the database may contain an idempotency key. New keys are added as they
 * are stored. Existing keys are loaded in the background, starting when `load` is called or at the first lookup. Until
 * they are loaded, every key counts as possibly stored. Expired keys are loaded too, because the store still returns
 * their replies.
 */
import { OperatingFailure } from "../../../lib/failure.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { hashFromBlob } from "../tables/columns.ts";
import { KeyBloomFilter } from "./key-filter.ts";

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

export class KnownIdempotencyKeys {
  readonly #filter = new KeyBloomFilter();
  readonly #readKeys: ReadKeys;
  #loadState: "unread" | "reading" | "read" = "unread";
  #loadedThrough = 0;

  constructor(read: ReadKeys) {
    this.#readKeys = read;
  }

  add(key: Hash128): void {
    this.#filter.add(key);
  }

  mayHave(key: Hash128): boolean {
    if (this.#loadState === "read") return this.#filter.mayHave(key);
    this.load();
    return true;
  }

  load(): void {
    if (this.#loadState === "unread") void this.#loadStoredKeys();
  }

  async #loadStoredKeys(): Promise<void> {
    this.#loadState = "reading";
    try {
      for (
        let part = await this.#readKeys(this.#loadedThrough);
        part;
        part = await this.#readKeys(part.last)
      ) {
        const keys = Buffer.from(part.keys.buffer, part.keys.byteOffset, part.keys.length);
        for (let at = 0; at < keys.length; at += 16) this.add(hashFromBlob(keys, at));
        this.#loadedThrough = part.last;
      }
      this.#loadState = "read";
    } catch (error) {
      // An `OperatingFailure` means that the database reader is overloaded or closed. Stop loading keys for now; the
      // next lookup resumes it.
      if (!(error instanceof OperatingFailure)) throw error;
      this.#loadState = "unread";
    }
  }
}
