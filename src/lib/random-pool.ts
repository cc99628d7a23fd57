/** Secure random bytes from a pool. Asking the system for a few bytes costs nearly as much as asking for thousands. */
import { randomBytes } from "node:crypto";

const poolBytes = 4_096;
let pool: Buffer = Buffer.alloc(0);
let used = 0;

export function pooledRandomBytes(size: number): Buffer {
  if (used + size > pool.length) [pool, used] = [randomBytes(Math.max(size, poolBytes)), 0];
  used += size;
  return pool.subarray(used - size, used);
}
