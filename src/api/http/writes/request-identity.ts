/**
 * Assigns ids to a request's commands. They come from the idempotency key that the client sent, or from the front-end's
 * session with the market.
 */

import type { Hash128 } from "../../../lib/hash128.ts";
import type { RequestId } from "../../../market/values/request-id.ts";
import { batchKeysSince } from "../../../market/versions.ts";
import { hasRules } from "../request/has-rules.ts";
import { type HttpContext, header } from "../request/http-context.ts";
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
import { buyerKeyId, chosenKeyIds, sessionRequestId } from "./idempotency-keys.ts";

/** A request's id, and how its reply refers to it. */
export interface RequestIdentity {
  /** The `Idempotency-Key` of the reply. */
  readonly key: string;
  /** Whether the client sent the key. Every reply then returns it. */
  readonly keySent: boolean;
  /** Whether the client chose the key. A client may also send a key that a front-end issued. */
  readonly keyChosen?: true;
  /** Whether the request's id has the format of rules version 1. */
  readonly usesFirstRules?: boolean;
  /** The id of the order at this index. Single requests have only index 0. */
  id(index: number): RequestId;
  /** The session to be told how the request ended. Undefined if the client sent the key. */
  readonly session?: OpenSession;
  /** The request's first sequence in that session. */
  readonly firstSequence?: number;
}

/** Whether a request is single or a batch. A single order is not the same as a batch of one. */
export type RequestShape = "single" | { readonly count: number; readonly content: Hash128 };

const commandCountOf = (shape: RequestShape): number => (shape === "single" ? 1 : shape.count);

export const keyReused = problem(
  "idempotency-key-reused",
  "This Idempotency-Key was used before with another body. Send the same body again, or choose another key.",
);
const keyOfOtherBatch = problem(
  "idempotency-key-reused",
  "This Idempotency-Key was issued for another batch. Send that batch, or choose another key.",
);

/**
 * How a client's key is interpreted depends on the market's rules, so a request with a key waits until they
 * are known.
 */
export function whenKeysReadable(
  { replicas }: ChangeContext,
  { request }: HttpContext,
  then: () => void,
): void {
  if (header(request, "idempotency-key") === undefined) then();
  else replicas.whenRulesKnown(then);
}

/** The request's identity under rules version 1, if the client chose its key and answers from that time are still remembered. */
export function firstRulesIdentity(
  { idempotencyKeys, replicas }: ChangeContext,
  { request }: HttpContext,
): RequestIdentity | undefined {
  const text = header(request, "idempotency-key");
  if (text === undefined || replicas.rules?.earlierKeys !== true) return undefined;
  const key = idempotencyKeys.read(text, "single");
  if (key.kind !== "chosen") return undefined;
  const id = chosenKeyIds(key.key, "single", { version: 1, earlierKeys: false });
  return { key: text, keySent: true, keyChosen: true, id };
}

/** The request's identity, or why the request is refused. The context remembers the key, for a 500. */
export function identifyRequest(
  context: ChangeContext,
  http: HttpContext,
  nowMs: number,
  shape: RequestShape,
): RequestIdentity | Problem {
  const admission = context.replicas.admission(nowMs, commandCountOf(shape));
  const isFull = admission === "full" || (shape !== "single" && context.batchWindow.full);
  const refused = isFull ? tooManyRequests : admission === "leaderless" ? noLeader : undefined;
  const text = header(http.request, "idempotency-key");
  // The key is read even if the request is refused, so that a key that a front-end issued stays valid.
  const identity =
    text === undefined
      ? (refused?.withoutKey ?? newIdentity(context, shape))
      : identityFromKey(context, text, shape, http.caller.actor?.buyer);
  if ("status" in identity) return identity;
  if (refused !== undefined) return refused.withKey;
  http.key = identity.key;
  return identity;
}

function newIdentity(context: ChangeContext, shape: RequestShape): RequestIdentity | Problem {
  const { sessionKeeper, idempotencyKeys } = context;
  const { session } = sessionKeeper;
  if (session === undefined) return stillStartingProblem;
  const firstSequence = session.allocate(commandCountOf(shape));
  const id = (index: number) => sessionRequestId(session.id, firstSequence + index);
  let key: string;
  if (shape === "single") key = idempotencyKeys.issue(session.id, firstSequence);
  else {
    const content = hasRules(context.replicas.rules, batchKeysSince) ? shape.content : undefined;
    key = idempotencyKeys.issueBatch(session.id, firstSequence, shape.count, content);
  }
  return { key, keySent: false, id, session, firstSequence };
}

function identityFromKey(
  context: ChangeContext,
  text: string,
  shape: RequestShape,
  buyer: string | undefined,
): RequestIdentity | Problem {
  const { sessionKeeper, idempotencyKeys, replicas } = context;
  const content = shape === "single" ? shape : shape.content;
  const key = idempotencyKeys.read(text, content);
  switch (key.kind) {
    case "malformed":
      return malformed(key.problem);
    case "chosen": {
      if (replicas.rules === undefined) return noLeader.withKey;
      const usesFirstRules = !hasRules(replicas.rules, batchKeysSince);
      const id =
        buyer === undefined ? chosenKeyIds(key.key, content, replicas.rules) : buyerKeyId(key.key, buyer);
      return { key: text, keySent: true, keyChosen: true, usesFirstRules, id };
    }
    case "other-batch":
      return keyOfOtherBatch;
    case "issued": {
      const { session, first, count } = key;
      if (count !== (shape === "single" ? undefined : shape.count)) return keyReused;
      if (sessionKeeper.session?.id === session) keepAnswers(sessionKeeper.session, first, count ?? 1);
      return { key: text, keySent: true, id: (index) => sessionRequestId(session, first + index) };
    }
  }
}

/**
 * A client that comes back with an issued key did not get the reply, and may not get the next one either: the
 * answers are kept. The session must know this now, because an acknowledgement must not overtake the request.
 */
function keepAnswers(session: OpenSession, first: number, count: number): void {
  for (let i = 0; i < count; i++) session.keepAnswer(first + i);
}
