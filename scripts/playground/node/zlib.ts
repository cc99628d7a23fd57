/** What the simulator needs of `node:zlib`, for browsers. */
import checksum from "crc-32";

export function crc32(data: string | Uint8Array, seed = 0): number {
  return checksum.buf(typeof data === "string" ? Buffer.from(data) : data, seed) >>> 0;
}
