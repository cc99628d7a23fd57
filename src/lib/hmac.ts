/**
 * Computes HMAC-SHA256 (RFC 2104) with two one-shot hashes over reused buffers. Creating a Node `Hmac` object for each
 * text is slower, mostly because of garbage collection. Speed matters because each request of a buyer in the waiting
 * room needs up to three HMACs.
 */
import { hash, timingSafeEqual } from "node:crypto";

const blockBytes = 64;
const digestBytes = 32;
/** Capacity of the reused input buffer. For a text that may not fit, a new buffer is allocated. */
const textBytesMax = 1_024;

/** Computes the HMAC of a text. The default encoding of the result is `hex`. */
export type Hmac = (text: string, encoding?: "hex" | "base64url") => string;

/** Returns a function that computes HMACs with this key. Strings, including the key, are encoded as UTF-8. */
export function createHmacFunction(key: string | Buffer): Hmac {
  const bytes = Buffer.byteLength(key) > blockBytes ? hash("sha256", key, "buffer") : Buffer.from(key);
  const inner = Buffer.alloc(blockBytes + textBytesMax, 0x36);
  const outer = Buffer.alloc(blockBytes + digestBytes, 0x5c);
  bytes.forEach((byte, i) => {
    inner[i] = byte ^ 0x36;
    outer[i] = byte ^ 0x5c;
  });
  return (text, encoding = "hex") => {
    const message =
      3 * text.length <= textBytesMax
        ? inner.subarray(0, blockBytes + inner.write(text, blockBytes))
        : Buffer.concat([inner.subarray(0, blockBytes), Buffer.from(text)]);
    outer.write(hash("sha256", message, "binary"), blockBytes, "binary");
    return hash("sha256", outer, encoding);
  };
}

/** Compares two signatures in constant time. */
export function isSameSignature(given: string, expected: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(expected)];
  return a.length === b.length && timingSafeEqual(a, b);
}
