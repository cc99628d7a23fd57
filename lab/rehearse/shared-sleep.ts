/**
 * A sleep function for up to 100,000 simulated buyers that needs few timers: all sleeps that end in the same 20 ms slot
 * share one.
 */
import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

const timerGranularityMs = 20;

/** Resolves after at least `ms`. Rejects when the rehearsal is stopped. */
export type Sleep = (ms: number) => Promise<void>;

export function createSharedSleep(signal: AbortSignal): Sleep {
  const slots = new Map<number, Promise<void>>();
  setMaxListeners(0, signal);
  return (ms) => {
    const nowMs = performance.now();
    const slot = Math.ceil((nowMs + Math.max(0, ms)) / timerGranularityMs);
    let alarm = slots.get(slot);
    if (alarm === undefined) {
      alarm = sleep(slot * timerGranularityMs - nowMs, undefined, { signal }).finally(() =>
        slots.delete(slot),
      );
      slots.set(slot, alarm);
    }
    return alarm;
  };
}
