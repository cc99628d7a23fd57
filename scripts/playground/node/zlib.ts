/** A browser replacement for the part of `node:zlib` that the simulator uses. */
import checksum from "crc-32";

export function crc32(data: string | Uint8Array, seed = 0): number {
  return checksum.buf(typeof data === "string" ? Buffer.from(data) : data, seed) >>> 0;
}
