/** Helpers that wait for a condition or a promise, with a time limit. */
import { setTimeout as sleep } from "node:timers/promises";

/**
 * Calls `look` every `everyMs` until `isEnough` accepts its result, or `withinMs` has passed. Returns the last result
 * in both cases.
 */
export async function poll<T>(
  { withinMs, everyMs }: { readonly withinMs: number; readonly everyMs: number },
  look: () => T | Promise<T>,
  isEnough: (seen: T) => boolean = (seen) => seen !== undefined,
): Promise<T> {
  const untilMs = performance.now() + withinMs;
  for (;;) {
    const seen = await look();
    if (isEnough(seen) || performance.now() >= untilMs) return seen;
    await sleep(everyMs);
  }
}

/** Returns the result of `work`, or the string "late" if it takes longer than `ms`. The work is not cancelled. */
export function within<T>(ms: number, work: Promise<T>): Promise<T | "late"> {
  const late = Promise.withResolvers<"late">();
  const timer = setTimeout(() => late.resolve("late"), ms);
  return Promise.race([work, late.promise]).finally(() => clearTimeout(timer));
}
