/** Replaces `node:crypto` for simulated production code: randomness comes from the history's seed. */
import { type Random, seededRandom } from "../../../src/lib/random.ts";
import { currentSchedule, hasWorld } from "./clock.ts";

export { createHmac, hash, timingSafeEqual } from "node:crypto";

/** The random source for values that modules draw while they are loaded. It is the same in every history. */
const loadTimeRandom = seededRandom(1);

const currentRandom = (): Random => (hasWorld() ? currentSchedule().random : loadTimeRandom);

export function randomBytes(size: number): Buffer {
  const random = currentRandom();
  return Buffer.from(Array.from({ length: size }, () => Math.floor(random() * 256)));
}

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
