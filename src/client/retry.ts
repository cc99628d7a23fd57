/**
 * Decides whether and when to send a request again. Pure functions. The rules for every client of the API:
 *
 * - A read can always be repeated.
 * - A change with a key can always be repeated too: the service returns the first result again and executes the
 *   change only once.
 * - A change without a key can be repeated only if it certainly had no effect: no byte reached a server, or the
 *   status is 503, 429 or 408.
 * - A refusal is a final reply and is never repeated. The 429 `buyer-limit` is one: it may last for minutes.
 */
import type { Random } from "../lib/random.ts";
import { reasonIn } from "./parse.ts";
import type { Answered, AttemptOutcome } from "./transport.ts";

/** Whether a request changes anything, and how it can be repeated. */
export type Effect =
  | { readonly kind: "read" }
  | {
      readonly kind: "change";
      /** `undefined`: the request has no key. */
      readonly key: string | undefined;
      /** Whether the body of a reply with status 200 is complete. Default: always. */
      readonly isWhole?: (body: string) => boolean;
      /** Whether a reply is final although its status allows a retry. This is for servers with other rules than the API's. */
      readonly isFinal?: (answer: Answered) => boolean;
    };

export type RetryCause = "lost" | "503" | "504" | "429";

/**
 * Delays double from `first` to `last`. Each is shortened at random by up to a half, so that clients do not retry at
 * the same time.
 */
export const backOffMs = { first: 10, last: 500 } as const;

/** Why to send the request again; `undefined`: do not. `repeatable`: the request is a read or has a key. */
export function retryCause(outcome: AttemptOutcome, repeatable: boolean): RetryCause | undefined {
  if (outcome.kind === "lost") return repeatable || outcome.definite ? "lost" : undefined;
  switch (outcome.status) {
    case 408:
      // The service timed out before it had received the whole request.
      return "lost";
    case 503:
      return "503";
    case 502: // A proxy has lost its connection to the service.
    case 504:
      return repeatable ? "504" : undefined;
    case 500:
      // Some services reply 500 for an unknown outcome, with a key for repeating the request.
      return outcome.key === undefined ? undefined : "504";
    case 429:
      return reasonIn(outcome.body) === "buyer-limit" ? undefined : "429";
    default:
      return undefined;
  }
}

/**
 * Treats an incomplete reply as a 504, so that the whole request is repeated. Its completed parts get the same
 * results again.
 */
export function wholeOutcome(outcome: AttemptOutcome, effect: Effect): AttemptOutcome {
  if (outcome.kind === "lost" || outcome.status !== 200) return outcome;
  const isWhole = effect.kind === "read" || effect.isWhole?.(outcome.body) !== false;
  return isWhole ? outcome : { ...outcome, status: 504 };
}

/** Whether a change with this outcome may have been carried out. */
export function mayHaveHappened(outcome: AttemptOutcome): boolean {
  if (outcome.kind === "lost") return !outcome.definite;
  return outcome.status >= 500 && outcome.status !== 503;
}

/** The delay after attempt number `attempts`, counted from 1. `Retry-After` is the minimum; jitter is added to it. */
export function waitBeforeRetryMs(outcome: AttemptOutcome, attempts: number, random: Random): number {
  if (outcome.kind === "answered" && outcome.retryAfterMs !== undefined && outcome.retryAfterMs > 0) {
    return outcome.retryAfterMs * (1 + random() / 4);
  }
  const full = Math.min(backOffMs.last, backOffMs.first * 2 ** Math.min(attempts - 1, 16));
  return full * (1 - random() / 2);
}
