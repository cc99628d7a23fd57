/** Keeps a released import path working. New code imports these names from their own files. */
export { attempt, httpModule, type Target } from "./node-attempt.ts";
export type { Attempt, AttemptOutcome, AttemptTimeouts } from "./transport.ts";
