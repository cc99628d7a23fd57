/**
 * Assertions for programmer errors. They stay enabled in production: a process with a broken invariant must stop
 * before it sends a wrong answer. The supervisor then restarts it from the state on disk.
 */

/** A broken invariant. Only the process's last error handler catches it, which logs it and exits. */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/** Throw unless `condition` holds. Pass the message as a function if it is expensive to build. */
export function assert(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) throw new AssertionError(typeof message === "string" ? message : message());
}

/** The default case of a switch over a union. The compiler proves that it is unreachable; at run time it throws. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`);
}

/** Return `value`, which an invariant guarantees to be defined. `what` names it in the error. */
export function present<T>(value: T | undefined | null, what: string): T {
  if (value === undefined || value === null) throw new AssertionError(`missing: ${what}`);
  return value;
}
