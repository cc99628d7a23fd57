/**
 * Decides whether and when to send a request again. Pure functions. The rules for every client of the API:
 *
 * - A read can always be repeated.
 * - A change with a key can always be repeated too: the service returns the first result again and executes the
 *   change only once.
 * - A change without a key can be repeated only if it certainly had no effect: no byte reached a server, or
 *   Bazaar itself answered 503, 429 or 408.
 * - A refusal is a final reply and is never repeated. The 429 `buyer-limit` is one: it may last for minutes.
 */
import type { Random } from "../lib/random.ts";
import { hasBazaarError, reasonIn } from "./parse.ts";
import type { Answered, AttemptOutcome } from "./transport.ts";

/** Whether a request changes anything, and how it can be repeated. */
export type Effect =
  | { readonly kind: "read" }
  | {
      readonly kind: "change";
      /** The idempotency key, if the request has one. */
      readonly key: string | undefined;
      /** Whether the body of a reply with status 200 is complete. Default: always. */
      readonly isWhole?: (body: string) => boolean;
      /** Whether a reply proves that its request had no effect. This is for servers with other rules than the API's. */
      readonly isRejection?: (answer: Answered) => boolean;
    };

export type RetryCause = "lost" | "503" | "504" | "429";

/**
 * Delays double from `first` to `last`. Each is shortened at random by up to a half, so that clients do not retry at
 * the same time.
 */
export const backOffMs = { first: 10, last: 500 } as const;

/**
 * Returns the cause for a retry, or `undefined` if the request must not be retried. A request is `repeatable` if it has
 * a key, or is known to have had no effect.
 */
export function retryCause(outcome: AttemptOutcome, repeatable: boolean): RetryCause | undefined {
  if (!repeatable && mayHaveHappened(outcome)) return undefined;
  if (outcome.kind === "lost") return "lost";
  switch (outcome.status) {
    case 408:
      // The service timed out before it had received the whole request.
      return "lost";
    case 503:
      return "503";
    case 502: // A proxy has lost its connection to the service.
    case 504:
    case 520: // Cloudflare has these five instead of 502 and 504.
    case 521:
    case 522:
    case 523:
    case 524:
      return "504";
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

/** A status alone proves nothing: a proxy such as Envoy also answers 503 if it has forwarded a request and lost the reply. */
function isBazaarRejection({ status, body }: Answered): boolean {
  return ((status >= 400 && status < 500) || status === 503) && hasBazaarError(body, status);
}

/** Whether a change with this outcome may have been carried out. That is so unless it was never sent, or was rejected. */
export function mayHaveHappened(outcome: AttemptOutcome, isRejection = isBazaarRejection): boolean {
  return outcome.kind === "lost" ? !outcome.definite : !isRejection(outcome);
}

/** The delay after attempt number `attempts`, counted from 1. `Retry-After` is the minimum; jitter is added to it. */
export function waitBeforeRetryMs(outcome: AttemptOutcome, attempts: number, random: Random): number {
  if (outcome.kind === "answered" && outcome.retryAfterMs !== undefined && outcome.retryAfterMs > 0) {
    return outcome.retryAfterMs * (1 + random() / 4);
  }
  const full = Math.min(backOffMs.last, backOffMs.first * 2 ** Math.min(attempts - 1, 16));
  return full * (1 - random() / 2);
}
