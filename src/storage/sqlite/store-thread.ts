/**
 * The store's handle for one of its worker threads. A call names a function of the thread, which executes the calls in
 * order. Both sides run the same program, so messages are not validated.
 */

import type { Worker } from "node:worker_threads";
import { unreachable } from "../../lib/assert.ts";
import { OperatingFailure, unavailableFailure } from "../../lib/failure.ts";
import { moduleUrl } from "../../lib/module-url.ts";
import { startThread } from "../../lib/threads/start-thread.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { StoreDamage } from "./file/damage.ts";
import type { StateSize, ThreadCall, ThreadReport } from "./file/thread-messages.ts";
import type { ReaderQueries } from "./queries.ts";
import type { ReaderOptions } from "./reader-worker.ts";
import type { WriterCalls, WriterOptions } from "./writer-worker.ts";

/**
 * The maximum number of pending calls to one worker thread. Further calls are refused at once, and certainly have no
 * effect.
 */
const pendingCallsMax = 10_000;

/**
 * The heap limits of the store's worker threads. They keep the process's memory flat: the threads produce much
 * short-lived garbage, and V8 would otherwise grow the heap instead of collecting it.
 */
export const threadLimits = { maxYoungGenerationSizeMb: 16, maxOldGenerationSizeMb: 256 };

/**
 * The maximum number of non-item rows that count towards a thread's heap limit. The cap is needed because a damaged
 * file may report any row count.
 */
const otherRowsMax = 2_000_000;

/**
 * The extra heap, in MiB, for a thread that reads a whole state. It allows 3 KiB per item, enough for the longest
 * texts, and 1 KiB per other row.
 */
function extraHeapMb({ items, otherRows }: StateSize): number {
  return Math.ceil((3 * Math.min(items, requestLimits.itemsMax) + Math.min(otherRows, otherRowsMax)) / 1024);
}

export interface ThreadEvents {
  /**
   * Called when the thread fails: at most once, and not after `close`. All pending and later calls are rejected with
   * the same failure.
   */
  readonly failed: (failure: OperatingFailure) => void;
  readonly full?: (full: boolean) => void;
  readonly warn?: ((message: string) => void) | undefined;
}

type CallableFunctions<Calls> = Readonly<Record<keyof Calls, (...args: never[]) => unknown>>;

export class StoreThread<Calls extends CallableFunctions<Calls>> {
  readonly #worker: Worker;
  readonly #events: ThreadEvents;
  readonly #pending = new Map<number, PromiseWithResolvers<never>>();
  readonly #exited: Promise<void>;
  #failure: OperatingFailure | undefined;
  #nextId = 0;

  /** `size` is given if the thread will hold a whole state in memory, and raises its heap limit accordingly. */
  constructor(module: URL, options: unknown, events: ThreadEvents, size?: StateSize) {
    const maxOldGenerationSizeMb = threadLimits.maxOldGenerationSizeMb + (size ? extraHeapMb(size) : 0);
    this.#events = events;
    this.#worker = startThread(module, options, { ...threadLimits, maxOldGenerationSizeMb });
    this.#worker.on("message", (report: ThreadReport) => this.#receive(report));
    this.#worker.on("error", (cause) => {
      this.#fail(
        new OperatingFailure("storage", `a thread of the store failed: ${String(cause)}`, { cause }),
      );
    });
    this.#exited = new Promise((resolve) => {
      this.#worker.on("exit", () => {
        this.#fail(new OperatingFailure("storage", "a thread of the store exited unexpectedly"));
        resolve();
      });
    });
  }

  get isIdle(): boolean {
    return this.#pending.size === 0;
  }

  call<Name extends keyof Calls & string>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<ReturnType<Calls[Name]>> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#pending.size >= pendingCallsMax)
      return Promise.reject(unavailableFailure("too many requests are waiting for the store"));
    const call: ThreadCall = { id: this.#nextId++, name, args };
    const result = Promise.withResolvers<never>();
    this.#pending.set(call.id, result);
    this.#worker.postMessage(call);
    return result.promise;
  }

  #receive(report: ThreadReport): void {
    switch (report.kind) {
      case "result":
        // The cast is safe, because the id links this result to its call, and `call` has declared the result's type.
        this.#pending.get(report.id)?.resolve(report.result as never);
        this.#pending.delete(report.id);
        return;
      case "rejected":
        this.#pending.get(report.id)?.reject(new OperatingFailure(report.code, report.message));
        this.#pending.delete(report.id);
        return;
      case "full":
        this.#events.full?.(report.full);
        return;
      case "warning":
        this.#events.warn?.(report.message);
        return;
      case "failed": {
        const { damage, code, message } = report;
        this.#fail(damage ? new StoreDamage(message) : new OperatingFailure(code, message));
        return;
      }
      default:
        unreachable(report);
    }
  }

  #fail(failure: OperatingFailure): void {
    if (this.#failure !== undefined) return;
    this.#failure = failure;
    this.#rejectPending(failure);
    this.#events.failed(failure);
  }

  #rejectPending(failure: OperatingFailure): void {
    for (const { reject } of this.#pending.values()) reject(failure);
    this.#pending.clear();
  }

  /**
   * Ends the thread after its pending calls are complete. If a call keeps retrying because the disk is full, it gets
   * only one more attempt.
   */
  async close(): Promise<void> {
    const closed = unavailableFailure("the store is closed");
    this.#failure ??= closed;
    this.#worker.postMessage("close");
    await this.#exited;
    this.#rejectPending(closed);
  }
}

export type ReadThread = StoreThread<ReaderQueries>;

/** Starts a reader thread. Pass `size` if the thread will read a whole state. */
export function startReaderThread(
  options: ReaderOptions,
  events: ThreadEvents,
  size?: StateSize,
): ReadThread {
  return new StoreThread(moduleUrl("./reader-worker.ts", import.meta.url), options, events, size);
}

export type WriteThread = StoreThread<WriterCalls>;

export function startWriterThread(options: WriterOptions, events: ThreadEvents): WriteThread {
  return new StoreThread(moduleUrl("./writer-worker.ts", import.meta.url), options, events);
}
