/** Detects a full disk, and waits for free space. */
import { systemErrorCode } from "../../lib/failure.ts";

/** Schedules one later call of `again`. Returns a function that cancels the call. */
export type RetryTimer = (again: () => void) => () => void;

const retryMs = 1_000;

const retryInOneSecond: RetryTimer = (again) => {
  const timer = setTimeout(again, retryMs);
  return () => clearTimeout(timer);
};

/** Whether the error means that the disk or the user's quota is full. Only such errors are worth retrying. */
export function isDiskFull(error: unknown): boolean {
  const code = systemErrorCode(error);
  return code === "ENOSPC" || code === "EDQUOT";
}

export function diskFullError(message: string): Error {
  return Object.assign(new Error(message), { code: "ENOSPC" });
}

export class DiskSpaceWaiter {
  readonly #scheduleRetry: RetryTimer;
  #waiters: ((again: boolean) => void)[] = [];
  #cancelRetryTimer: (() => void) | undefined;
  #closed = false;

  constructor(later: RetryTimer = retryInOneSecond) {
    this.#scheduleRetry = later;
  }

  /**
   * Calls `act`, and retries it for as long as it fails because the disk is full. `onFull` is called after each such
   * failure, before the wait. Returns true on success, or false if `close` was called first.
   */
  async retry(act: () => Promise<void>, onFull?: () => Promise<void> | void): Promise<boolean> {
    for (;;) {
      try {
        await act();
        return true;
      } catch (error) {
        if (!isDiskFull(error)) throw error;
      }
      await onFull?.();
      if (!(await this.#wait())) return false;
    }
  }

  /** Waits until it is worth trying again, and then resolves to true. Resolves to false if `close` was called. */
  #wait(): Promise<boolean> {
    if (this.#closed) return Promise.resolve(false);
    this.#cancelRetryTimer ??= this.#scheduleRetry(() => this.retryNow());
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  /** Makes all waiting operations retry immediately. Call this after freeing disk space. */
  retryNow(): void {
    this.#wakeWaiters(true);
  }

  close(): void {
    this.#closed = true;
    this.#wakeWaiters(false);
  }

  #wakeWaiters(again: boolean): void {
    this.#cancelRetryTimer?.();
    this.#cancelRetryTimer = undefined;
    for (const resolve of this.#waiters.splice(0)) resolve(again);
  }
}
