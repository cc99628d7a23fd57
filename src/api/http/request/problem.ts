/**
 * The errors that any route may return; features declare their own in addition. The body is always
 * `{"error":{"code":…,"reason":…,"message":…}}`, with further fields for some reasons.
 */
import * as v from "valibot";
import { findInvisibleCharacter } from "../../../market/values/invisible-characters.ts";
import { oldestServedRules } from "../../../market/versions.ts";
import type { RulesNotice } from "../../../protocol/service.ts";

export const commonErrorKinds = {
  malformed: {
    status: 400,
    meaning:
      "The request is not valid. `message` says what to change. If a field is not an integer in its range, the error names the field and the range.",
  },
  unauthorized: { status: 401, meaning: "The token or key is missing." },
  "invalid-token": { status: 401, meaning: "The token or key is wrong, expired or revoked." },
  forbidden: {
    status: 403,
    meaning:
      "This key or buyer may not make the call, or the call comes from a web page whose origin is not allowed. You also get this error if you send a wrong `secret` for an order. The right one is in the reply that placed the order.",
  },
  "not-found": { status: 404, meaning: "There is no such path." },
  "item-not-found": { status: 404, meaning: "There is no such item." },
  "order-not-found": { status: 404, meaning: "There is no such order." },
  "method-not-allowed": {
    status: 405,
    meaning: "The path supports only the HTTP methods in the reply's `Allow` header.",
  },
  "request-timeout": { status: 408, meaning: "The request did not arrive completely in time." },
  "position-lost": {
    status: 410,
    meaning:
      "The market was restored from a backup, and the requested position or order number belongs to the changes that were lost. To go on reading `/changes`, send the error's `next` as `after`.",
  },
  "too-large": { status: 413, meaning: "The body is larger than the call allows." },
  "unsupported-media-type": { status: 415, meaning: "The body is not `application/json`." },
  "expectation-failed": { status: 417, meaning: "The `Expect` header is not `100-continue`." },
  "idempotency-key-reused": {
    status: 422,
    meaning: "The `Idempotency-Key` was already used for a different request.",
  },
  "idempotency-key-expired": {
    status: 422,
    meaning:
      "The `Idempotency-Key`, which Bazaar issued, is too old. It is no longer known whether its request took effect.",
  },
  "too-many-requests": {
    status: 429,
    meaning:
      "The market is overloaded, or the caller sends too many requests. Repeat the request after `Retry-After` seconds.",
  },
  "headers-too-large": { status: 431, meaning: "The headers are too large." },
  internal: {
    status: 500,
    meaning:
      "The front-end failed, and its log says why. If the reply has an `Idempotency-Key`, the request may have taken effect. Repeat it with that key.",
  },
  unavailable: {
    status: 503,
    meaning:
      "The market has no leader, too few reachable replicas, or too many list requests in progress. Repeat the request after `Retry-After` seconds.",
  },
  "outcome-unknown": {
    status: 504,
    meaning:
      "The request timed out, and may or may not have taken effect. Repeat it with the same `Idempotency-Key`.",
  },
} as const satisfies Record<string, Pick<ErrorKind, "status" | "meaning">>;

export type Reason = keyof typeof commonErrorKinds;

export interface ErrorKind {
  readonly reason: string;
  readonly status: number;
  /** Says when the error occurs, in complete sentences. The API reference shows it. */
  readonly meaning: string;
  /** The schemas of any fields that the error has besides `code`, `reason` and `message`. */
  readonly facts?: v.ObjectEntries | undefined;
}

const optionalText = v.exactOptional(v.string());
const optionalInteger = v.exactOptional(v.pipe(v.number(), v.integer()));

const commonErrorFacts: Readonly<Record<string, v.ObjectEntries>> = {
  malformed: { field: optionalText, minimum: optionalInteger, maximum: optionalInteger },
  "position-lost": { next: optionalText },
} satisfies Partial<Record<Reason, v.ObjectEntries>>;

export const commonErrors: readonly ErrorKind[] = Object.entries(commonErrorKinds).map(([reason, kind]) => ({
  reason,
  ...kind,
  facts: commonErrorFacts[reason],
}));

export interface Problem {
  readonly status: number;
  readonly reason: string;
  readonly message: string;
  /** Further fields of the error, such as the available quantity. */
  readonly facts?: ErrorFields;
  /** Header names and values, alternating in a flat list. */
  readonly headers?: readonly string[];
}

export type ErrorFields = Readonly<Record<string, string | number | readonly (object | string)[]>>;

export function problem(
  kind: Reason | Pick<ErrorKind, "reason" | "status">,
  message: string,
  facts?: ErrorFields,
): Problem {
  const { reason, status } =
    typeof kind === "string" ? { reason: kind, status: commonErrorKinds[kind].status } : kind;
  return facts === undefined ? { status, reason, message } : { status, reason, message, facts };
}

export function malformed(message: string): Problem {
  return problem("malformed", message);
}

/**
 * The error for an unknown item. `item` is the name as the client sent it, and `line` identifies the order line if the
 * order has several.
 */
export function itemNotFound(item: string, line?: number): Problem {
  const hidden = findInvisibleCharacter(item);
  const why = hidden === undefined ? "" : ` That name has the invisible character ${hidden}: try without it.`;
  const message = `There is no item ${JSON.stringify(item)}.${why}`;
  return problem("item-not-found", message, line === undefined ? { item } : { item, line });
}

export function orderNotFound(order: number): Problem {
  return problem("order-not-found", `There is no order ${order}.`, { order });
}

/** Renders an error as the JSON body of a reply. */
export function renderProblem({ status, reason, message, facts }: Problem): string {
  return JSON.stringify({ error: { code: status, reason, message, ...facts } });
}

/** Describes a client's value briefly, for use in an error message. The contents of arrays and objects are not read. */
export function describeValue(value: unknown, quotedMax = 40): string {
  switch (typeof value) {
    case "string":
      return value.length > quotedMax
        ? `a text of ${value.length} characters`
        : JSON.stringify(value.isWellFormed() ? value : value.toWellFormed());
    case "number":
      return Number.isFinite(value) ? String(value) : "a number that is too large";
    case "object":
      if (value === null) return "null";
      return Array.isArray(value) ? "a list" : "an object";
    case "undefined":
      return "nothing";
    default:
      return String(value);
  }
}

/**
 * Two wordings of an error for a write request that was certainly not executed. A client that sent an idempotency key
 * needs its own wording, because an earlier attempt with that key may have taken effect.
 */
interface NotExecutedProblems {
  /** The error for a client that sent no idempotency key. */
  readonly withoutKey: Problem;
  readonly withKey: Problem;
}

function notExecutedProblems(why: string, reason: Reason = "unavailable"): NotExecutedProblems {
  const retry =
    "This attempt changed nothing. If an earlier one ended without an answer, its outcome is still unknown; retry with the same Idempotency-Key to find out.";
  return {
    withoutKey: problem(reason, `${why} Nothing happened; try again shortly.`),
    withKey: problem(reason, `${why} ${retry}`),
  };
}

export const tooManyRequests = notExecutedProblems("Too many requests are under way.", "too-many-requests");
export const noLeader = notExecutedProblems("The order replicas have no leader at the moment.");
export const notSubmitted = notExecutedProblems(
  "The request could not be sent to the leading order replica in time.",
);
export const internalError = problem(
  "internal",
  "The front-end hit an internal error. Its log has the details.",
);
export const internalErrorAfterSubmit = problem(
  "internal",
  "The front-end failed; see its log. The request may have been executed. Retry with this reply's Idempotency-Key to find out.",
);
export const stillStartingProblem = problem(
  "unavailable",
  "The front-end is starting. This attempt changed nothing; try again shortly.",
);
export const tooManyListRequests = problem(
  "unavailable",
  "Too many list requests are in progress, and placing orders has priority. Try again shortly, with one request at a time.",
);
export const readTimedOut = problem("unavailable", "No replica could answer in time. Try again shortly.");
export const freshReadTimedOut = problem(
  "unavailable",
  "No replica could answer in time. Try again shortly, or read the last known value with ?consistency=stale.",
  { plainMessage: readTimedOut.message },
);
export const noReplicaAnswered = problem(
  "unavailable",
  "No replica could answer this read, not even with stale data. Try again shortly.",
);

/** The error for a read that requires a position which no replica reached in time. */
export function positionNotReached(position: number): Problem {
  return problem(
    "unavailable",
    `No replica reached position ${position} in time. The market may not have reached it yet: try again shortly, or leave out the atLeast parameter.`,
  );
}

/** The error for a read that requires a position which was lost when the market was restored from a backup. */
export function positionLost(position: number): Problem {
  return problem(
    "position-lost",
    `Position ${position} is lost: the market was restored from an earlier backup. Changes made after that backup may be gone; leave out the atLeast parameter to read the current state.`,
  );
}

/**
 * The error for a reader of the change feed whose position was lost when the market was restored from a backup. `next`
 * is the last earlier position that still exists.
 */
export function feedPositionLost(position: number, next: number): Problem {
  return problem(
    "position-lost",
    `Position ${position} is lost: the market was restored from a backup that ends at position ${next}. The changes that you have read after that are undone. Continue with after=${next}.`,
    { next: String(next) },
  );
}

/**
 * The error for a request to list the orders after a given one, if that order was lost when the market was restored
 * from a backup.
 */
export function orderLost(order: number): Problem {
  return problem(
    "position-lost",
    `There is no order ${order} any more: the market was restored from an earlier backup, and a new order will get that number. Leave out the "after" parameter to see the newest orders.`,
  );
}

export const outcomeUnknown = problem(
  "outcome-unknown",
  "No answer came in time, so the outcome is unknown: the request may have been executed. Retry with the same Idempotency-Key to find out.",
);
export const sessionLost = problem(
  "unavailable",
  "The request was refused because the front-end's session with the order replicas had expired. Nothing happened; try again.",
);

/**
 * Returns the error to send if the market has not adopted this rules version, or if its version is not known yet. Older
 * replicas could not decode the commands and queries of newer versions.
 */
export function rulesVersionProblem(
  rules: RulesNotice | undefined,
  version: number,
  what = "this request",
): Problem | undefined {
  if ((rules?.version ?? oldestServedRules) >= version) return undefined;
  if (rules === undefined) return stillStartingProblem;
  const message = `The market does not support ${what} yet. It will once all of its processes have run this version for a moment. Nothing happened; try again then.`;
  return problem("unavailable", message);
}
