/** Polling for conditions of real processes. */
import { setTimeout as sleep } from "node:timers/promises";

type Condition<T> = () => T | undefined | false | Promise<T | undefined | false>;

/** Polls `condition` until it returns a value. Resolves to `undefined` after `withinMs`. */
export async function poll<T>(condition: Condition<T>, withinMs: number): Promise<T | undefined> {
  const started = performance.now();
  for (;;) {
    const value = await condition();
    if (value !== undefined && value !== false) return value;
    const waitedMs = performance.now() - started;
    if (waitedMs > withinMs) return undefined;
    // Every poll is work for the processes under test, so a long wait polls less often.
    await sleep(Math.min(20 + waitedMs / 8, 250));
  }
}

/** Polls `condition` until it returns a value. Throws after `withinMs`. */
export async function eventually<T>(what: string, condition: Condition<T>, withinMs = 15_000): Promise<T> {
  const value = await poll(condition, withinMs);
  if (value === undefined) throw new Error(`timed out after ${withinMs} ms waiting for: ${what}`);
  return value;
}
