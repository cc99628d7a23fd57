/**
 * Re-exports names so that an import path of earlier releases keeps working. New code imports them from their own
 * files.
 */
export { attempt, httpModule, type Target } from "./node-attempt.ts";
export type { Attempt, AttemptOutcome, AttemptTimeouts } from "./transport.ts";
