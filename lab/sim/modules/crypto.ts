/** Replaces `node:crypto` for simulated production code, so that all randomness comes from the simulated run's seed. */
import { type Random, seededRandom } from "../../../src/lib/random.ts";
import { currentSchedule, hasWorld } from "./clock.ts";

export { createHmac, hash, timingSafeEqual } from "node:crypto";

/** The random source for values that modules draw at import time, before any simulation runs. Its seed is fixed. */
const loadTimeRandom = seededRandom(1);

const currentRandom = (): Random => (hasWorld() ? currentSchedule().random : loadTimeRandom);

export function randomBytes(size: number): Buffer {
  const random = currentRandom();
  return Buffer.from(Array.from({ length: size }, () => Math.floor(random() * 256)));
}

/** A real pool would carry bytes from one simulated run into the next. */
export const pooledRandomBytes = (size: number): Buffer => randomBytes(size);

/** Returns an integer in [0, `end`). */
export function randomInt(end: number): number {
  return Math.floor(currentRandom()() * end);
}

export function randomFillSync(array: Uint32Array): Uint32Array {
  for (const i of array.keys()) array[i] = randomInt(2 ** 32);
  return array;
}

export function randomUUID(): string {
  return randomBytes(16)
    .toString("hex")
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
