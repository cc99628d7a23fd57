/** An in-memory map from idempotency keys to stored replies. */
import { equalHash, type Hash128 } from "../../lib/hash128.ts";
import type { StoredReply } from "./reply.ts";

/**
 * Returns the first 32 bits of an idempotency key, for use as a map key. Keys are hashes, so these bits rarely collide
 * among a few thousand. The result is signed, so that V8 need not allocate it.
 */
export const first32BitsOfKey = (key: Hash128): number => key[0] | 0;

export const isStoredUnderKey = ({ id }: StoredReply, key: Hash128): boolean =>
  id.kind === "key" && equalHash(id.key, key);

export class RepliesByKey {
  readonly #repliesByKeyPrefix = new Map<number, StoredReply[]>();

  /** Returns the reply that was stored last under this idempotency key. */
  get(key: Hash128): StoredReply | undefined {
    return this.#repliesByKeyPrefix
      .get(first32BitsOfKey(key))
      ?.findLast((answer) => isStoredUnderKey(answer, key));
  }

  /** Stores a reply under its idempotency key. Replies that belong to a session are ignored. */
  add(answer: StoredReply): void {
    if (answer.id.kind !== "key") return;
    const word = first32BitsOfKey(answer.id.key);
    const others = this.#repliesByKeyPrefix.get(word);
    if (others === undefined) this.#repliesByKeyPrefix.set(word, [answer]);
    else others.push(answer);
  }
}
