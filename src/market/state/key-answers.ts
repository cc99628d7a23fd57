/** Answers in memory, by their idempotency keys. */
import { equalHash, type Hash128 } from "../../lib/hash128.ts";
import type { StoredReply } from "./reply.ts";

/**
 * Keys are hashes, so their first 32-bit words rarely collide among a few thousand keys. A signed integer needs no
 * allocation.
 */
export const firstWord = (key: Hash128): number => key[0] | 0;

export const hasKey = ({ id }: StoredReply, key: Hash128): boolean =>
  id.kind === "key" && equalHash(id.key, key);

export class KeyAnswers {
  readonly #byWord = new Map<number, StoredReply[]>();

  /** The answer that was added last for the key. */
  get(key: Hash128): StoredReply | undefined {
    return this.#byWord.get(firstWord(key))?.findLast((answer) => hasKey(answer, key));
  }

  /** Stores an answer under its idempotency key. Answers that belong to a session are ignored. */
  add(answer: StoredReply): void {
    if (answer.id.kind !== "key") return;
    const word = firstWord(answer.id.key);
    const others = this.#byWord.get(word);
    if (others === undefined) this.#byWord.set(word, [answer]);
    else others.push(answer);
  }
}
