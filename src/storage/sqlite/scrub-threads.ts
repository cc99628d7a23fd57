/** Runs each scrub of a store in a reader thread of its own, so that other reads and writes continue. */
import { within } from "../../lib/waiting.ts";
import type { Digest } from "../store/port.ts";
import { unreadableDigest } from "../store/recompute.ts";
import { StoreDamage } from "./file/damage.ts";
import type { ScrubControl } from "./scrub/pace.ts";
import type { ReadThread } from "./store-thread.ts";

/** How long `close` waits. SQLite's own check of the file cannot be interrupted, and may take longer. */
const closeWaitMsMax = 1_000;

export class ScrubThreads {
  readonly #running = new Map<ScrubControl, Promise<Digest>>();

  /** Takes over the thread. An unpaced scrub stops the paced ones, because each holds the whole state in memory. */
  run(thread: ReadThread, isPaced: boolean): Promise<Digest> {
    if (!isPaced) this.stopPaced();
    // The simulator also runs in browsers, which may have no shared memory.
    const control = {
      isPaced,
      stopFlag: new Int32Array(new (globalThis.SharedArrayBuffer ?? ArrayBuffer)(4)),
    };
    const digest = scrubAndClose(thread, control).finally(() => this.#running.delete(control));
    this.#running.set(control, digest);
    return digest;
  }

  /** Makes the running scrubs reject after their current transaction. */
  stop(matches: (control: ScrubControl) => boolean = () => true): void {
    for (const control of this.#running.keys()) if (matches(control)) Atomics.store(control.stopFlag, 0, 1);
  }

  stopPaced(): void {
    this.stop(({ isPaced }) => isPaced);
  }

  async close(): Promise<void> {
    if (this.#running.size === 0) return;
    this.stop();
    await within(closeWaitMsMax, Promise.allSettled(this.#running.values()));
  }
}

async function scrubAndClose(thread: ReadThread, control: ScrubControl): Promise<Digest> {
  try {
    return await thread.call("digest", control);
  } catch (failure) {
    // The thread may find damage while it opens the file.
    if (failure instanceof StoreDamage) return { ...unreadableDigest, problems: [failure.message] };
    throw failure;
  } finally {
    await thread.close();
  }
}
