/**
 * Finds out whom an `Authorization` header identifies: the operator, an API key, or a buyer. This module does not check
 * whether the API key was revoked. Verified headers are cached, except ordinary tokens of buyers: in a crowd, keeping
 * those costs more than verifying them again.
 */
import { hash, timingSafeEqual } from "node:crypto";
import QuickLRU from "quick-lru";
import type { KeyRow } from "../../../features/access/tables.ts";
import { formatHash } from "../../../lib/hash128.ts";
import { createHmacFunction, type Hmac } from "../../../lib/hmac.ts";
import type { Actor } from "../../../market/changes/actor.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { text } from "../../http/schemas/fields.ts";
import { readValue } from "../../http/schemas/reader.ts";
import { parseDigits } from "../../http/schemas/url.ts";
import { readTokenHeader, tryVerifyOrdinaryToken } from "./plain-token.ts";

/** The longest lifetime of a buyer's token: one day, plus a minute for clock skew. */
const tokenLifetimeMsMax = (24 * 60 + 1) * 60_000;
const tokenCharactersMax = 4_096;
const cachedCredentialsMax = 50_000;

/** Who sent a verified `Authorization` header. For the operator, who may do everything, `actor.key.id` is 0. */
export interface Identity {
  readonly actor: Actor & Required<Pick<Actor, "key">>;
  /** When the credential expires, in Unix milliseconds. */
  readonly expiresMs: number;
}

/**
 * An `Authorization` header that refers to one of the market's API keys, but whose secret or signature is not verified
 * yet.
 */
export interface UnverifiedCredential {
  readonly keyId: number;
  readonly text: string;
  readonly isBuyer: boolean;
}

/** Derives an API key's secret from the market's secret and the key's nonce. The result is never stored. */
export function keySecret(
  keys: Pick<RouteContext["idempotencyKeys"], "secretFor">,
  { id, nonce }: KeyRow,
): string {
  return `bzk_${id}_${keys.secretFor(`key:${id}:${formatHash(nonce)}`).toString("base64url")}`;
}

const keyToActor = ({ id, name }: KeyRow): Identity["actor"] => ({ key: { id, name } });

/**
 * Hashes a secret with SHA-256. The digest is produced as a string and then copied, because `Buffer.from` uses Node's
 * buffer pool, which is cheaper than allocating a new buffer.
 */
const hashSecret = (secret: string): Buffer => Buffer.from(hash("sha256", secret, "binary"), "binary");

/**
 * Returns the key id (`kid`) in a JWT's header, without verifying the token. Libraries write it as a string or a
 * number.
 */
function keyIdOfToken(token: string): number | undefined {
  const [, encoded] = /^([\w-]+)\.[\w-]*\.[\w-]*$/.exec(token) ?? [];
  const kid = readTokenHeader(encoded ?? "")?.kid;
  return typeof kid === "string" || typeof kid === "number" ? parseDigits(String(kid)) : undefined;
}

export class Credentials {
  readonly #secretSource: RouteContext["idempotencyKeys"];
  /** The hashes and names of the operator's tokens. Hashes are compared in constant time, so timing reveals nothing. */
  readonly #operatorTokenHashes: readonly (readonly [digest: Buffer, name: string])[];
  /** Read it with `peek`: `get` would replace the copied key by a substring, which keeps its request in memory. */
  readonly #identitiesByHeader = new QuickLRU<string, Identity>({ maxSize: cachedCredentialsMax });
  readonly #hmacsByKey = new WeakMap<KeyRow, Hmac>();

  constructor({
    config: { token, earlierTokenHash, localToken },
    idempotencyKeys,
  }: Pick<RouteContext, "config" | "idempotencyKeys">) {
    this.#secretSource = idempotencyKeys;
    const all = [
      [token && hashSecret(token), "BAZAAR_TOKEN"],
      [earlierTokenHash && Buffer.from(earlierTokenHash, "hex"), "BAZAAR_TOKEN"],
      [localToken && hashSecret(localToken), "local"],
    ] as const;
    this.#operatorTokenHashes = all.flatMap(([hashed, name]) => (hashed ? [[hashed, name] as const] : []));
  }

  /**
   * Parses an `Authorization` header. Returns `none` if it has no bearer token, and `foreign` if the token does not
   * belong to this market.
   */
  parseHeader(authorization: string): Identity | UnverifiedCredential | "none" | "foreign" {
    const known = this.#identitiesByHeader.peek(authorization);
    if (known !== undefined && (known.actor.buyer === undefined || Date.now() < known.expiresMs))
      return known;
    const [, text] = /^Bearer +(\S+)$/i.exec(authorization) ?? [];
    if (text === undefined) return "none";
    const given = hashSecret(text);
    const [, name] = this.#operatorTokenHashes.find(([expected]) => timingSafeEqual(given, expected)) ?? [];
    if (name !== undefined) return this.#cacheIdentity(authorization, { key: { id: 0, name } });
    const [, digits] = /^bzk_(\d+)_/.exec(text) ?? [];
    const keyId =
      digits !== undefined
        ? parseDigits(digits)
        : text.length <= tokenCharactersMax
          ? keyIdOfToken(text)
          : undefined;
    return keyId === undefined ? "foreign" : { keyId, text, isBuyer: digits === undefined };
  }

  /**
   * The synchronous fast path for an ordinary buyer's token. If it returns undefined, the credential must go through
   * `verify`.
   */
  tryVerifySync(credential: UnverifiedCredential, key: KeyRow): Identity | undefined {
    const payload =
      credential.isBuyer && tryVerifyOrdinaryToken(credential.text, this.#hmacForKey(key), Date.now());
    const identity = payload && this.#identifyBuyer(payload, key);
    return typeof identity === "object" ? identity : undefined;
  }

  /** Verifies a credential against the API key that it refers to. Resolves to the identity, or to an error message. */
  async verify(
    authorization: string,
    credential: UnverifiedCredential,
    key: KeyRow,
  ): Promise<Identity | string> {
    const secret = keySecret(this.#secretSource, key);
    if (!credential.isBuyer)
      return timingSafeEqual(hashSecret(credential.text), hashSecret(secret))
        ? this.#cacheIdentity(authorization, keyToActor(key))
        : unknownKeyMessage;
    const { verifyToken } = await import("./verify-token.ts");
    const payload = await verifyToken(credential.text, secret, Date.now());
    if (typeof payload === "string") return `The buyer's token ${payload}. Get a new one from the shop.`;
    const identity = this.#identifyBuyer(payload, key);
    return typeof identity === "string"
      ? identity
      : this.#cacheIdentity(authorization, identity.actor, identity.expiresMs);
  }

  #hmacForKey(key: KeyRow): Hmac {
    const signer = this.#hmacsByKey.get(key) ?? createHmacFunction(keySecret(this.#secretSource, key));
    this.#hmacsByKey.set(key, signer);
    return signer;
  }

  #identifyBuyer(payload: Readonly<Record<string, unknown>>, key: KeyRow): Identity | string {
    if (!key.scopes.includes("checkout") && !key.scopes.includes("admin"))
      return "A buyer's token must be signed with a key that has the scope checkout.";
    const expiresMs = Number(payload.exp) * 1_000;
    if (expiresMs > Date.now() + tokenLifetimeMsMax)
      return "A buyer's token must expire within a day; exp is in Unix seconds.";
    const buyer = readValue(text, payload.sub, "The sub claim of a buyer's token");
    if ("status" in buyer) return `${buyer.message}.`;
    // Customer names are stored in Unicode NFC. Accepting another form could give this buyer somebody else's orders.
    if (buyer.value !== payload.sub)
      return "The sub claim of a buyer's token must be in Unicode's normal form C.";
    return { actor: { key: { id: key.id, name: key.name }, buyer: buyer.value }, expiresMs };
  }

  #cacheIdentity(
    authorization: string,
    actor: Identity["actor"],
    expiresMs = Number.POSITIVE_INFINITY,
  ): Identity {
    const identity = { actor, expiresMs };
    // Do not cache a header with repeated spaces. Otherwise a caller could fill the cache with a single credential, by
    // varying the spacing.
    if (!authorization.includes("  "))
      this.#identitiesByHeader.set(Buffer.from(authorization, "latin1").toString("latin1"), identity);
    return identity;
  }
}

/** The error message for an unknown API key. A known key with a wrong secret gets the same message. */
export const unknownKeyMessage = "This market does not know this key. `bazaar key list` shows its keys.";
