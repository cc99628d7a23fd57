/**
 * A replacement for `node:buffer` in browsers. It adds `isUtf8` and base64url, which the npm package `buffer` lacks.
 */
import { Buffer } from "buffer/index.js";

const { from, prototype } = Buffer;
const originalToString = prototype.toString;

// Decode base64url as base64: the `buffer` package's decoder accepts both alphabets.
Buffer.from = (value: unknown, encoding?: unknown, length?: unknown): Buffer =>
  Reflect.apply(from, Buffer, [value, encoding === "base64url" ? "base64" : encoding, length]);

prototype.toString = function (encoding?: string, start?: number, end?: number): string {
  if (encoding !== "base64url") return originalToString.call(this, encoding, start, end);
  return originalToString
    .call(this, "base64", start, end)
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
};

const strictUtf8Decoder = new TextDecoder("utf-8", { fatal: true });

export function isUtf8(bytes: Uint8Array): boolean {
  try {
    strictUtf8Decoder.decode(bytes);
    return true;
  } catch {
    return false;
  }
}

export { Buffer };
