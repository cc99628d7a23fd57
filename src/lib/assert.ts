/**
 * Assertions for programmer errors. They stay enabled in production: a process with a broken invariant must stop
 * before it sends a wrong answer. The supervisor then restarts it from the state on disk.
 */

/** Thrown when an invariant is broken. Only the process's top-level error handler catches it, logs it and exits. */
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

/**
 * Returns `value`, and throws an `AssertionError` if it is `undefined` or `null`. `what` names the value in the error.
 */
export function present<T>(value: T | undefined | null, what: string): T {
  if (value === undefined || value === null) throw new AssertionError(`missing: ${what}`);
  return value;
}
