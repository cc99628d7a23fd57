/**
 * Generates 128-bit ids that clients cannot guess. The front-end generates them, because the replicated market must be
 * deterministic.
 */

import type { Hash128 } from "../../../lib/hash128.ts";
import { pooledRandomBytes } from "../../../lib/random-pool.ts";

export function randomId(): Hash128 {
  const bytes = pooledRandomBytes(16);
  return [bytes.readUInt32LE(0), bytes.readUInt32LE(4), bytes.readUInt32LE(8), bytes.readUInt32LE(12)];
}
