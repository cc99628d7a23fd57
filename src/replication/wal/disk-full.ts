/** Detects a full disk, and waits for free space. */
import { systemCode } from "../../lib/failure.ts";

/** Schedules one later call of `again`. Returns a function that cancels the call. */
export type RetryTimer = (again: () => void) => () => void;

const retryMs = 1_000;

const retryInOneSecond: RetryTimer = (again) => {
  const timer = setTimeout(again, retryMs);
  return () => clearTimeout(timer);
};

/** Whether the error means that the disk or the user's quota is full. Only such errors are worth retrying. */
export function isDiskFull(error: unknown): boolean {
  const code = systemCode(error);
  return code === "ENOSPC" || code === "EDQUOT";
}

export function diskFullError(message: string): Error {
  return Object.assign(new Error(message), { code: "ENOSPC" });
}

export class DiskSpaceWaiter {
  readonly #later: RetryTimer;
  #waiting: ((again: boolean) => void)[] = [];
  #cancel: (() => void) | undefined;
  #closed = false;

  constructor(later: RetryTimer = retryInOneSecond) {
    this.#later = later;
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

  /** Resolves to true when it is worth trying again, and to false when the waiter was closed. */
  #wait(): Promise<boolean> {
    if (this.#closed) return Promise.resolve(false);
    this.#cancel ??= this.#later(() => this.retryNow());
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Makes all waiting operations retry immediately. Call this after freeing disk space. */
  retryNow(): void {
    this.#wake(true);
  }

  close(): void {
    this.#closed = true;
    this.#wake(false);
  }

  #wake(again: boolean): void {
    this.#cancel?.();
    this.#cancel = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve(again);
  }
}
