/**
 * Decides whether and when to send a request again. Pure functions. The rules for every client of the API:
 *
 * - A read can always be repeated.
 * - A write with an idempotency key can always be repeated too: the service executes it only once, and returns the
 *   first result again.
 * - A write without an idempotency key can be repeated only if it certainly had no effect: no byte reached a server, or
 *   Bazaar itself answered 503, 429 or 408.
 * - A refusal is a final reply and is never repeated. That includes the 429 `buyer-limit`, which may last for minutes.
 */
import type { Random } from "../lib/random.ts";
import { hasBazaarError, reasonIn } from "./parse.ts";
import type { Answered, AttemptOutcome } from "./transport.ts";

/** Whether a request is a read or a write, which determines when it can be retried. */
export type Effect =
  | { readonly kind: "read" }
  | {
      readonly kind: "change";
      /** The idempotency key, if the request has one. */
      readonly key: string | undefined;
      /**
       * Whether the body of a 200 reply has a result for every part of the request, such as each order of a batch.
       * Default: always true.
       */
      readonly isWhole?: (body: string) => boolean;
      /**
       * Whether a reply proves that its request had no effect. Set this for servers whose errors differ from those of
       * Bazaar's API.
       */
      readonly isRejection?: (answer: Answered) => boolean;
    };

export type RetryCause = "lost" | "503" | "504" | "429";

/**
 * The delay between retries doubles from `first` up to `last`. Each delay is shortened at random by up to a half, so
 * that clients do not retry at the same time.
 */
export const backOffMs = { first: 10, last: 500 } as const;

/**
 * Returns why the request should be retried, or `undefined` if it must not be. A request is `repeatable` if it has an
 * idempotency key, or is known to have had no effect.
 */
export function retryCause(outcome: AttemptOutcome, repeatable: boolean): RetryCause | undefined {
  if (!repeatable && mayHaveHappened(outcome)) return undefined;
  if (outcome.kind === "lost") return "lost";
  switch (outcome.status) {
    case 408:
      // 408 means that the service timed out before it had the whole request, so retry as if the request was lost.
      return "lost";
    case 503:
      return "503";
    case 502: // A proxy has lost its connection to the service.
    case 504:
    case 520: // Cloudflare sends 520 to 524 instead of 502 and 504.
    case 521:
    case 522:
    case 523:
    case 524:
      return "504";
    case 500:
      // Some services reply 500 for an unknown outcome, with an idempotency key for repeating the request.
      return outcome.key === undefined ? undefined : "504";
    case 429:
      return reasonIn(outcome.body) === "buyer-limit" ? undefined : "429";
    default:
      return undefined;
  }
}

/**
 * Turns a 200 reply that lacks results for some of a batch's orders into a 504, so that the whole request is retried.
 * That is safe, because orders that were already executed return their stored results.
 */
export function wholeOutcome(outcome: AttemptOutcome, effect: Effect): AttemptOutcome {
  if (outcome.kind === "lost" || outcome.status !== 200) return outcome;
  const isWhole = effect.kind === "read" || effect.isWhole?.(outcome.body) !== false;
  return isWhole ? outcome : { ...outcome, status: 504 };
}

/**
 * Whether Bazaar itself rejected the request, so that it had no effect. The status alone does not prove this: a proxy
 * such as Envoy also answers 503 if it has forwarded a request and lost the reply.
 */
function isBazaarRejection({ status, body }: Answered): boolean {
  return ((status >= 400 && status < 500) || status === 503) && hasBazaarError(body, status);
}

/**
 * Whether a write may have been executed, given its attempt's outcome. That is so unless it was never sent, or was
 * rejected.
 */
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
