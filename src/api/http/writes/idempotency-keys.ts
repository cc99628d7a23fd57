/**
 * Idempotency keys, which identify repeated requests. A key that the client chose is hashed. A client that
 * sent none is issued one: `bz-<session>-<sequence>-<tag>`, or for a batch
 * `bz-<session>-<first>-<count>-<tag>`. It contains the front-end's own request id, so any front-end can
 * answer the repetition. The tag is part of an HMAC with the cluster's secret, so that clients cannot name
 * each other's requests.
 */
import { hash, timingSafeEqual } from "node:crypto";
import { formatHash, type Hash128 } from "../../../lib/hash128.ts";
import { type Hmac, hmacWith } from "../../../lib/hmac.ts";
import { type OrderNumber, type SessionId, sessionId } from "../../../lib/units.ts";
import type { ClientKeyId, KeyId, RequestId } from "../../../market/values/request-id.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { batchKeysSince } from "../../../market/versions.ts";
import { type Restoration, restorationOfOrder } from "../../../protocol/restoration.ts";
import type { RulesNotice } from "../../../protocol/service.ts";
import { hasRules } from "../request/has-rules.ts";

/** A key that a client has chosen. */
export interface ChosenKey {
  /** The key without quotes: `k` and `"k"` are one key. */
  readonly text: string;
  /** Whether it was sent as a quoted string (RFC 9651), as the draft of the header requires. */
  readonly quoted: boolean;
}

/** The content of a request's `Idempotency-Key` header. */
export type ClientKey =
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

/** One HMAC yields the tags of this many consecutive sequences. */
const tagsPerHmac = 8;
const issuedPattern = /^bz-([0-9]{1,16})-([0-9]{1,16})(?:-([0-9]{1,5}))?-([0-9a-f]{8})$/;

/** Issues and verifies the keys of one cluster. */
export class IdempotencyKeys {
  readonly #restorations: readonly Restoration[];
  readonly #hmac: Hmac;
  /** Caches the tags of the most recently used block, because new sequences are consecutive. */
  #session = -1;
  #block = -1;
  #tags = "";

  /** `secret` has 64 hexadecimal digits. `restorations` lists the market's restores from backups. */
  constructor(secret: string, restorations: readonly Restoration[] = []) {
    this.#restorations = restorations;
    this.#hmac = hmacWith(Buffer.from(secret, "hex"));
  }

  issue(session: SessionId, sequence: number): string {
    return `bz-${session}-${sequence}-${this.#tag(session, sequence)}`;
  }

  /**
   * Issues a batch's key, which is valid only for the batch with the hash `content`. That is undefined under rules
   * version 1.
   */
  issueBatch(session: SessionId, first: number, count: number, content: Hash128 | undefined): string {
    return `bz-${session}-${first}-${count}-${this.#batchTag(session, first, count, content)}`;
  }

  /** Derives an order's secret. Knowing it proves that a client placed the order, or got the secret from the client that did. */
  orderSecret(number: OrderNumber): string {
    // A restored market reuses numbers. The secret of a lost order must not open another one with the same
    // number.
    const since = restorationOfOrder(this.#restorations, number)?.resumedAfter;
    return this.#hmac(since === undefined ? `order:${number}` : `order:${since}:${number}`).slice(0, 32);
  }

  /** Derives 32 bytes from the market's secret and `text`. Each feature begins `text` with its own prefix and a colon. */
  secretFor(text: `${string}:${string}`): Buffer {
    return Buffer.from(this.#hmac(text), "hex");
  }

  #tag(session: number, sequence: number): string {
    const block = Math.floor(sequence / tagsPerHmac);
    if (block !== this.#block || session !== this.#session) {
      this.#tags = this.#hmac(`one:${session}:${block}`);
      this.#block = block;
      this.#session = session;
    }
    const at = (sequence % tagsPerHmac) * 8;
    return this.#tags.slice(at, at + 8);
  }

  #batchTag(session: number, first: number, count: number, content: Hash128 | undefined): string {
    const whole = content === undefined ? "" : `:${formatHash(content)}`;
    return this.#hmac(`many:${session}:${first}:${count}${whole}`).slice(0, 8);
  }

  /**
   * Reads the key that a client sent. A key with our prefix that we did not issue is malformed. A batch's key may also
   * have been issued for another batch. `content` describes the request that carried the key.
   */
  read(sent: string, content: KeyedContent): ClientKey {
    const unquoted = readQuoted(sent);
    const text = unquoted ?? sent;
    if (!text.startsWith("bz-")) return readChosenKey(text, unquoted !== undefined);
    const match = issuedPattern.exec(text);
    if (match === null) return notIssuedHere;
    const session = Number(match[1]);
    const first = Number(match[2]);
    const count = match[3] === undefined ? undefined : Number(match[3]);
    if (!Number.isSafeInteger(session) || !Number.isSafeInteger(first + (count ?? 1))) return notIssuedHere;
    const isTag = (tag: string): boolean =>
      timingSafeEqual(Buffer.from(tag), Buffer.from(match[4] as string));
    const issued = { kind: "issued", session: sessionId(session), first, count } as const;
    if (count === undefined) return isTag(this.#tag(session, first)) ? issued : notIssuedHere;
    const isWhole = content !== "single" && isTag(this.#batchTag(session, first, count, content));
    return isWhole || isTag(this.#batchTag(session, first, count, undefined))
      ? issued
      : { kind: "other-batch" };
  }
}

const notIssuedHere: ClientKey = {
  kind: "malformed",
  problem:
    "Idempotency-Key begins with bz-, which is reserved for keys that this service issues; choose another key",
};

/** The content of a quoted string. Undefined if the text is not quoted. */
function readQuoted(sent: string): string | undefined {
  const [, inner] = /^"((?:[\x20\x21\x23-\x5b\x5d-\x7e]|\\["\\])*)"$/.exec(sent) ?? [];
  return inner?.replace(/\\(.)/g, "$1");
}

function quote(text: string): string {
  return `"${text.replace(/["\\]/g, "\\$&")}"`;
}

function readChosenKey(text: string, quoted: boolean): ClientKey {
  // Without quotes it is not clear whether a space belongs to the key.
  const visible = quoted ? /^[\x20-\x7e]+$/ : /^[\x21-\x7e]+$/;
  if (text.length > requestLimits.keyCharacters || !visible.test(text)) {
    const problem = `Idempotency-Key must be 1 to ${requestLimits.keyCharacters} visible ASCII characters; with spaces, put it in double quotes`;
    return { kind: "malformed", problem };
  }
  return { kind: "chosen", key: { text, quoted } };
}

/** Reused, because allocating a buffer for each digest takes longer than the hash. */
const digest = Buffer.alloc(32);

/** Clients choose keys, so they must not be able to find collisions of the hash. */
function hashKey(text: string): Hash128 {
  digest.write(hash("sha256", text, "binary"), "binary");
  return [digest.readUInt32LE(0), digest.readUInt32LE(4), digest.readUInt32LE(8), digest.readUInt32LE(12)];
}

/** What a key is used for: a single request, or a batch, with the hash of its content. */
export type KeyedContent = Hash128 | "single";

/**
 * The ids that a client's own key gives to the orders of its request. Under the first rules an order of a
 * batch had the key `<key>/<i>`, and quotes were part of a key. Answers from that time must still be found,
 * by the spelling that was sent first.
 */
export function chosenKeyIds(
  key: ChosenKey,
  content: KeyedContent,
  rules: RulesNotice,
): (index: number) => ClientKeyId | KeyId {
  const spellings = (): readonly [string, string] =>
    key.quoted ? [quote(key.text), key.text] : [key.text, quote(key.text)];
  const earlierKey = (spelling: string, index: number): Hash128 =>
    hashKey(content === "single" ? spelling : `${spelling}/${index}`);
  if (!hasRules(rules, batchKeysSince))
    return (index) => ({ kind: "key", key: earlierKey(spellings()[0], index) });
  // No key of a client begins with this character, under any rules.
  const own = hashKey(`\0${key.text}`);
  return (index) => {
    const earlier = rules.earlierKeys ? spellings().map((spelling) => earlierKey(spelling, index)) : [];
    return content === "single"
      ? { kind: "client", key: own, earlier }
      : { kind: "client", key: own, batch: { place: index, content }, earlier };
  };
}

/**
 * Scopes an idempotency key to its buyer, so that no buyer can take or replay another's. Neither key nor buyer has a
 * control character.
 */
export function buyerKeyId({ text }: ChosenKey, buyer: string): () => ClientKeyId {
  return () => ({ kind: "client", key: hashKey(`\x01${buyer}\0${text}`), earlier: [] });
}

export function sessionRequestId(session: SessionId, sequence: number): RequestId {
  return { kind: "session", session, sequence };
}
