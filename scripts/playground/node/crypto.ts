/**
 * A browser replacement for the parts of `node:crypto` that the simulator uses. Web Crypto cannot serve, because it is
 * asynchronous.
 */
import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { assert } from "../../../src/lib/assert.ts";

type Data = string | Uint8Array;
type Encoding = BufferEncoding | "buffer";

interface Hmac {
  update(data: Data): Hmac;
  digest(encoding?: Encoding): Data;
}

const encodeDigest = (digest: Uint8Array, encoding: Encoding): Data =>
  encoding === "buffer" ? Buffer.from(digest) : Buffer.from(digest).toString(encoding);

function findHashAlgorithm(name: string): typeof sha256 {
  assert(name === "sha256", () => `the playground has no ${name}`);
  return sha256;
}

export function hash(algorithm: string, data: Data, encoding: Encoding = "hex"): Data {
  return encodeDigest(findHashAlgorithm(algorithm)(Buffer.from(data)), encoding);
}

export function createHmac(algorithm: string, key: Data): Hmac {
  const state = hmac.create(findHashAlgorithm(algorithm), Buffer.from(key));
  return {
    update(data): Hmac {
      state.update(Buffer.from(data));
      return this;
    },
    digest: (encoding = "buffer") => encodeDigest(state.digest(), encoding),
  };
}

/** A plain comparison, not constant-time. That is safe here, because simulated clients cannot time it. */
export const timingSafeEqual = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0;
