/** Signs texts with HMAC-SHA256, and compares signatures. */
import { createHmac, timingSafeEqual } from "node:crypto";

/** Computes the HMAC of a text. The default encoding of the result is `hex`. */
export type Hmac = (text: string, encoding?: "hex" | "base64url") => string;

export function createHmacFunction(key: string | Buffer): Hmac {
  return (text, encoding = "hex") => createHmac("sha256", key).update(text).digest(encoding);
}

/** Compares two signatures in constant time. */
export function isSameSignature(given: string, expected: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(expected)];
  return a.length === b.length && timingSafeEqual(a, b);
}
