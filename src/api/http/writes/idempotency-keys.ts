/**
 * Idempotency keys, which identify repeated requests.
 *
 * A key that the client chose is stored as a hash. If the client sent none, the front-end issues one:
 * `bz-<session>-<sequence>-<tag>`, or for a batch `bz-<session>-<first>-<count>-<tag>`. An issued key contains the
 * request's id, so any front-end can answer a retry. The tag is part of an HMAC with the cluster's secret, so that a
 * client cannot forge the key of another client's request.
 */
import { hash } from "node:crypto";
import { formatHash, type Hash128 } from "../../../lib/hash128.ts";
import { createHmacFunction, type Hmac, isSameSignature } from "../../../lib/hmac.ts";
import { type OrderNumber, type SessionId, sessionId } from "../../../lib/units.ts";
import type { ClientKeyId, RequestId } from "../../../market/values/request-id.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { lastRestoreFromBeforeOrder, type Restoration } from "../../../protocol/restoration.ts";

/** An idempotency key that a client has chosen itself. */
export interface ChosenKey {
  /** The key without quotes: `k` and `"k"` are one key. */
  readonly text: string;
  /** Whether the key was sent as a quoted string (RFC 9651), as the IETF draft for `Idempotency-Key` requires. */
  readonly quoted: boolean;
}

/** The content of a request's `Idempotency-Key` header. */
export type ParsedIdempotencyKey =
  | { readonly kind: "chosen"; readonly key: ChosenKey }
  /** A key that a front-end issued, for one order (`count` undefined) or a batch. */
  | {
      readonly kind: "issued";
      readonly session: SessionId;
      readonly first: number;
      readonly count: number | undefined;
    }
  /** The key has the form of a batch's key, but was not issued for this request. */
  | { readonly kind: "other-batch" }
  | { readonly kind: "malformed"; readonly problem: string };

/**
 * How many consecutive idempotency keys share one HMAC. Each issued key ends in an authentication tag, which is a slice
 * of that HMAC.
 */
const tagsPerHmac = 8;
const issuedKeyPattern = /^bz-([0-9]{1,16})-([0-9]{1,16})(?:-([0-9]{1,5}))?-([0-9a-f]{8})$/;

/** Issues and verifies idempotency keys, and derives other secrets, using the cluster's secret. */
export class IdempotencyKeys {
  readonly #restorations: readonly Restoration[];
  readonly #hmac: Hmac;
  /**
   * These three fields cache the latest HMAC, because it supplies the authentication tags of several consecutive keys.
   */
  #cachedSession = -1;
  #cachedBlock = -1;
  #cachedTags = "";

  /** `secret` has 64 hexadecimal digits. `restorations` lists the market's restores from backups. */
  constructor(secret: string, restorations: readonly Restoration[] = []) {
    this.#restorations = restorations;
    this.#hmac = createHmacFunction(Buffer.from(secret, "hex"));
  }

  issue(session: SessionId, sequence: number): string {
    return `bz-${session}-${sequence}-${this.#computeTag(session, sequence)}`;
  }

  /**
   * Issues the idempotency key for a batch of orders. `content` is the hash of the batch, and the key is valid only for
   * a batch with that hash.
   */
  issueBatch(session: SessionId, first: number, count: number, content: Hash128): string {
    return `bz-${session}-${first}-${count}-${this.#computeBatchTag(session, first, count, content)}`;
  }

  /** Derives an order's secret. Knowing it proves that a client placed the order, or got the secret from the client that did. */
  orderSecret(number: OrderNumber): string {
    // After a restore from backup, order numbers are reused. The secret of a lost order must not give access to a new
    // order with the same number.
    const since = lastRestoreFromBeforeOrder(this.#restorations, number)?.resumedAfter;
    return this.#hmac(since === undefined ? `order:${number}` : `order:${since}:${number}`).slice(0, 32);
  }

  /** Derives 32 bytes from the market's secret and `text`. Each feature begins `text` with its own prefix and a colon. */
  secretFor(text: `${string}:${string}`): Buffer {
    return Buffer.from(this.#hmac(text), "hex");
  }

  #computeTag(session: number, sequence: number): string {
    const block = Math.floor(sequence / tagsPerHmac);
    if (block !== this.#cachedBlock || session !== this.#cachedSession) {
      this.#cachedTags = this.#hmac(`one:${session}:${block}`);
      this.#cachedBlock = block;
      this.#cachedSession = session;
    }
    const at = (sequence % tagsPerHmac) * 8;
    return this.#cachedTags.slice(at, at + 8);
  }

  /** `content` is undefined for a key that was issued under rules version 1, whose reply may still be stored. */
  #computeBatchTag(session: number, first: number, count: number, content: Hash128 | undefined): string {
    const whole = content === undefined ? "" : `:${formatHash(content)}`;
    return this.#hmac(`many:${session}:${first}:${count}${whole}`).slice(0, 8);
  }

  /**
   * Parses and verifies the idempotency key that a client sent. A key that begins with `bz-` but was not issued by this
   * cluster is reported as malformed. `content` identifies the current request's content. If the key was issued for a
   * batch with different content, the result is `other-batch`.
   */
  read(sent: string, content: KeyedContent): ParsedIdempotencyKey {
    const unquoted = unquote(sent);
    const text = unquoted ?? sent;
    if (!text.startsWith("bz-")) return readChosenKey(text, unquoted !== undefined);
    const match = issuedKeyPattern.exec(text);
    if (match === null) return forgedKeyResult;
    const session = Number(match[1]);
    const first = Number(match[2]);
    const count = match[3] === undefined ? undefined : Number(match[3]);
    if (!Number.isSafeInteger(session) || !Number.isSafeInteger(first + (count ?? 1))) return forgedKeyResult;
    const isTag = (tag: string): boolean => isSameSignature(tag, match[4] as string);
    const issued = { kind: "issued", session: sessionId(session), first, count } as const;
    if (count === undefined) return isTag(this.#computeTag(session, first)) ? issued : forgedKeyResult;
    const isWhole = content !== "single" && isTag(this.#computeBatchTag(session, first, count, content));
    return isWhole || isTag(this.#computeBatchTag(session, first, count, undefined))
      ? issued
      : { kind: "other-batch" };
  }
}

const forgedKeyResult: ParsedIdempotencyKey = {
  kind: "malformed",
  problem:
    "Idempotency-Key begins with bz-, which is reserved for keys that this service issues; choose another key",
};

/** Removes the quotes and escapes from a quoted string. Returns undefined if the text is not quoted. */
function unquote(sent: string): string | undefined {
  const [, inner] = /^"((?:[\x20\x21\x23-\x5b\x5d-\x7e]|\\["\\])*)"$/.exec(sent) ?? [];
  return inner?.replace(/\\(.)/g, "$1");
}

function quote(text: string): string {
  return `"${text.replace(/["\\]/g, "\\$&")}"`;
}

function readChosenKey(text: string, quoted: boolean): ParsedIdempotencyKey {
  // Without quotes it is not clear whether a space belongs to the key.
  const visible = quoted ? /^[\x20-\x7e]+$/ : /^[\x21-\x7e]+$/;
  if (text.length > requestLimits.keyCharacters || !visible.test(text)) {
    const problem = `Idempotency-Key must be 1 to ${requestLimits.keyCharacters} visible ASCII characters; with spaces, put it in double quotes`;
    return { kind: "malformed", problem };
  }
  return { kind: "chosen", key: { text, quoted } };
}

/** Reused, because allocating a buffer for each digest takes longer than the hash. */
const digestBuffer = Buffer.alloc(32);

/**
 * Hashes an idempotency key to 128 bits. It uses SHA-256, because clients choose their keys and must not be able to
 * find collisions.
 */
function hashKey(text: string): Hash128 {
  digestBuffer.write(hash("sha256", text, "binary"), "binary");
  return [
    digestBuffer.readUInt32LE(0),
    digestBuffer.readUInt32LE(4),
    digestBuffer.readUInt32LE(8),
    digestBuffer.readUInt32LE(12),
  ];
}

/**
 * Identifies what an idempotency key was used for: `single` for a single command, or else the hash of a batch's
 * content.
 */
export type KeyedContent = Hash128 | "single";

/**
 * Returns the hashes under which rules version 1 may have stored a request's reply. An order in a batch had the key
 * `<key>/<i>`, and quotes counted as part of a key. The form that the client sent comes first.
 */
export function keysUnderRulesV1(
  key: ChosenKey,
  content: KeyedContent,
  index: number,
): readonly [Hash128, Hash128] {
  const hashOf = (spelling: string): Hash128 =>
    hashKey(content === "single" ? spelling : `${spelling}/${index}`);
  const [plain, quoted] = [hashOf(key.text), hashOf(quote(key.text))];
  return key.quoted ? [quoted, plain] : [plain, quoted];
}

/**
 * Returns a function that gives each order its request id, based on the client's idempotency key and the order's index.
 * `earlierKeys` says that the market still stores replies from rules version 1, which must be found too.
 */
export function chosenKeyIdFactory(
  key: ChosenKey,
  content: KeyedContent,
  earlierKeys: boolean,
): (index: number) => ClientKeyId {
  // Rules version 1 hashed idempotency keys without a prefix. The NUL prefix avoids collisions with those stored
  // hashes, because no client's key can begin with a NUL character.
  const own = hashKey(`\0${key.text}`);
  return (index) => {
    const earlier = earlierKeys ? keysUnderRulesV1(key, content, index) : [];
    return content === "single"
      ? { kind: "client", key: own, earlier }
      : { kind: "client", key: own, batch: { place: index, content }, earlier };
  };
}

/**
 * Scopes an idempotency key to its buyer, so that no buyer can occupy or replay another buyer's key. The separators are
 * unambiguous, because neither the key nor the buyer contains control characters.
 */
export function buyerKeyIdFactory({ text }: ChosenKey, buyer: string): () => ClientKeyId {
  return () => ({ kind: "client", key: hashKey(`\x01${buyer}\0${text}`), earlier: [] });
}

export function sessionRequestId(session: SessionId, sequence: number): RequestId {
  return { kind: "session", session, sequence };
}
