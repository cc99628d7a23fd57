/**
 * Assigns ids to a request's commands. They come from the idempotency key that the client sent, or from the front-end's
 * session with the market.
 */

import { hash } from "node:crypto";
import type { Hash128 } from "../../../lib/hash128.ts";
import type { RequestId } from "../../../market/values/request-id.ts";
import { headerValue } from "../request/header-value.ts";
import { type HttpContext, recordWait, sentIdempotencyKey } from "../request/http-context.ts";
import {
  malformed,
  noLeader,
  type Problem,
  problem,
  stillStartingProblem,
  tooManyRequests,
} from "../request/problem.ts";
import type { OpenSession } from "../services/sessions.ts";
import type { ChangeContext } from "./change-context.ts";
import {
  buyerKeyIdFactory,
  chosenKeyIdFactory,
  keysUnderRulesV1,
  sessionRequestId,
} from "./idempotency-keys.ts";

/**
 * What identifies a write request: the ids by which the market recognises repeated commands, and the idempotency key to
 * send with the reply.
 */
export interface RequestIdentity {
  /** The `Idempotency-Key` of the reply. */
  readonly key: string;
  /** Whether the client sent an idempotency key. If so, every reply echoes it. */
  readonly keySent: boolean;
  /** Set if the client chose the idempotency key itself, as opposed to resending one that a front-end issued. */
  readonly keyChosen?: true;
  /** Returns the request id of the command at this index in a batch. Other requests have only index 0. */
  id(index: number): RequestId;
  /**
   * The front-end session that assigned the request's sequence numbers. It must be told how the request ended.
   * Undefined if the client sent an idempotency key.
   */
  readonly session?: OpenSession;
  /** The sequence number of the request's first command in `session`. */
  readonly firstSequence?: number;
}

/** Whether a request is a single command or a batch. For idempotency, a single order differs from a batch of one. */
export type RequestShape = "single" | { readonly count: number; readonly content: Hash128 };

const countCommands = (shape: RequestShape): number => (shape === "single" ? 1 : shape.count);

export const idempotencyKeyReused = problem(
  "idempotency-key-reused",
  "This Idempotency-Key was used before for a request with another path or body. If this is a new request, use a new Idempotency-Key. If it is a retry, send it exactly as before.",
);
const keyOfOtherBatch = problem(
  "idempotency-key-reused",
  "This Idempotency-Key was issued for another batch. Send that batch again, or choose another key.",
);

/**
 * Calls `then` once the request's idempotency key can be interpreted. That depends on whether the market still
 * stores replies from rules version 1, so a request with a key waits until a leader has said so.
 */
export function whenIdempotencyKeyReadable(
  { replicas }: ChangeContext,
  http: HttpContext,
  then: () => void,
): void {
  if (replicas.rules !== undefined || sentIdempotencyKey(http.request) === undefined) return then();
  const sinceMs = http.now();
  return replicas.whenRulesKnown(() => {
    recordWait(http, "await leader", sinceMs);
    then();
  });
}

/**
 * Returns the ids that the request would have had under rules version 1. Returns undefined unless the client chose its
 * idempotency key, and the market still stores replies from that version.
 */
export function identityUnderRulesV1(
  { idempotencyKeys, replicas }: ChangeContext,
  { request }: HttpContext,
): RequestIdentity | undefined {
  const text = sentIdempotencyKey(request);
  if (text === undefined || replicas.rules?.earlierKeys !== true) return undefined;
  const key = idempotencyKeys.read(text, "single");
  if (key.kind !== "chosen") return undefined;
  const [asSent] = keysUnderRulesV1(key.key, "single", 0);
  return { key: text, keySent: true, keyChosen: true, id: () => ({ kind: "key", key: asSent }) };
}

/**
 * Assigns the request's ids and idempotency key, or returns the error if the request must be refused. The key is also
 * saved in `http`, so that a 500 reply can include it.
 */
export function identifyRequest(
  context: ChangeContext,
  http: HttpContext,
  nowMs: number,
  shape: RequestShape,
): RequestIdentity | Problem {
  const admission = context.replicas.admission(nowMs, countCommands(shape));
  const isFull = admission === "full" || (shape !== "single" && context.batchWindow.full);
  const refused = isFull ? tooManyRequests : admission === "leaderless" ? noLeader : undefined;
  const text = sentIdempotencyKey(http.request);
  // Parse the idempotency key even if the request will be refused. If a front-end issued the key, this is a retry, and
  // `identityFromKey` makes the market keep the first attempt's replies for later retries.
  const identity =
    text === undefined
      ? (refused?.withoutKey ?? newIdentity(context, shape))
      : identityFromKey(context, text, shape, http);
  if ("status" in identity) return identity;
  if (refused !== undefined) return refused.withKey;
  http.key = identity.key;
  return identity;
}

function newIdentity(context: ChangeContext, shape: RequestShape): RequestIdentity | Problem {
  const { sessionKeeper, idempotencyKeys } = context;
  const { session } = sessionKeeper;
  if (session === undefined) return stillStartingProblem;
  const firstSequence = session.allocate(countCommands(shape));
  const id = (index: number) => sessionRequestId(session.id, firstSequence + index);
  const key =
    shape === "single"
      ? idempotencyKeys.issue(session.id, firstSequence)
      : idempotencyKeys.issueBatch(session.id, firstSequence, shape.count, shape.content);
  return { key, keySent: false, id, session, firstSequence };
}

function identityFromKey(
  context: ChangeContext,
  text: string,
  shape: RequestShape,
  http: HttpContext,
): RequestIdentity | Problem {
  const buyer = http.caller.actor?.buyer;
  const { sessionKeeper, idempotencyKeys, replicas } = context;
  const content = shape === "single" ? shape : shape.content;
  const key = idempotencyKeys.read(text, content);
  switch (key.kind) {
    case "malformed":
      // Earlier versions ignored the header's other spellings, so any text in them must stay acceptable.
      return headerValue(http.request, "idempotency-key") === undefined
        ? identityFromKey(context, hash("sha256", text), shape, http)
        : malformed(key.problem);
    case "chosen": {
      if (replicas.rules === undefined) return noLeader.withKey;
      const id =
        buyer === undefined
          ? chosenKeyIdFactory(key.key, content, replicas.rules.earlierKeys)
          : buyerKeyIdFactory(key.key, buyer);
      return { key: text, keySent: true, keyChosen: true, id };
    }
    case "other-batch":
      return keyOfOtherBatch;
    case "issued": {
      const { session, first, count } = key;
      if (count !== (shape === "single" ? undefined : shape.count)) return idempotencyKeyReused;
      if (sessionKeeper.session?.id === session) keepStoredReplies(sessionKeeper.session, first, count ?? 1);
      return { key: text, keySent: true, id: (index) => sessionRequestId(session, first + index) };
    }
  }
}

/**
 * Makes the market keep a request's stored replies. It is called when a client retries with an idempotency key that the
 * front-end issued: the client missed the reply once, and may miss it again. Call it before submitting the retry,
 * because the front-end's next acknowledgement would let the market delete the replies.
 */
function keepStoredReplies(session: OpenSession, first: number, count: number): void {
  for (let i = 0; i < count; i++) session.keepAnswer(first + i);
}
