/** Determines the outcome of a change (an order, a cancellation, an edit of an item), and renders it for the client. */

import type { Command, Decision, Refusal, Reply } from "../../../app/schema.ts";
import { schema } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { ByteWriter } from "../../../lib/bytes.ts";
import type { Position } from "../../../lib/units.ts";
import { changesAsOf } from "../../../market/changes/order-changes.ts";
import type { Outcome } from "../../../market/state/reply.ts";
import type { Freshness } from "../../../protocol/reads/read-request.ts";
import { orderTimes } from "../../../protocol/request-deadlines.ts";
import { tryReadOrder, tryReadReply } from "../reads/decoding.ts";
import { type HttpContext, respondProblem } from "../request/http-context.ts";
import type { ChangeCounts } from "../request/metrics.ts";
import {
  notSubmitted,
  outcomeUnknown,
  type Problem,
  problem,
  rulesChanged,
  sessionLost,
} from "../request/problem.ts";
import type { SubmissionResult } from "../services/replica-client.ts";
import type { ChangeContext, RefusalView, ReplyView, ViewContext } from "./change-context.ts";
import { keyReused, type RequestIdentity } from "./request-identity.ts";

const keyExpired = problem(
  "idempotency-key-expired",
  "This Idempotency-Key is too old: it is no longer known whether its request was executed. Look for the order, then choose another key.",
);

const scratch = new ByteWriter(16 * 1024);

/** The encoded command, in a buffer of exactly its size. */
export function encode(command: Command): Uint8Array {
  scratch.reset();
  schema.command.write(scratch, command);
  return scratch.copy();
}

/** Where a change was decided and whether it succeeded, without its result. */
export interface ChangeStatus {
  /** The log position at which it was decided. Undefined if the market did not answer. */
  readonly position?: Position;
  readonly replayed: boolean;
  /** Set if the result shows an order that another request has placed. */
  readonly isEarlier?: true;
  readonly problem?: Problem;
}

/** The result of a change, for its client. */
export type ChangeResult = ChangeStatus &
  (
    | { readonly kind: "done"; readonly reply: Decision }
    | { readonly kind: "problem"; readonly problem: Problem }
  );

/** The number of the order that a change has placed, cancelled or returned. */
export function orderNumberOf(result: ChangeResult): number | undefined {
  return result.kind === "done" && "order" in result.reply ? result.reply.order.number : undefined;
}

function failedResult(problem: Problem): ChangeResult {
  return { kind: "problem", problem, replayed: false };
}

function viewOf({ views }: ViewContext, { reason }: Refusal): RefusalView<Refusal> {
  return present(views.refusals[reason], "the view of a refusal") as RefusalView<Refusal>;
}

/** Converts a refusal to the error that the client receives. */
export function explainRefusal(context: ViewContext, refusal: Refusal): Problem {
  const { status, message, facts, values, headers } = viewOf(context, refusal);
  const text = typeof message === "string" ? message : message(refusal, context);
  const all: Readonly<Record<string, unknown>> = values?.(refusal) ?? refusal;
  const given = Object.keys(facts ?? {}).flatMap((name) =>
    all[name] === undefined ? [] : [[name, all[name]]],
  );
  const explained = problem({ reason: refusal.reason, status }, text, facts && Object.fromEntries(given));
  return headers === undefined ? explained : { ...explained, headers: headers(refusal) };
}

function replyView({ views }: ViewContext, { kind }: Decision): ReplyView<Decision> | undefined {
  return views.replies[kind] as ReplyView<Decision> | undefined;
}

/** The JSON of a change's result, as a whole reply or as an element of a batch's reply. */
export function renderResult(
  context: ViewContext,
  { reply }: Extract<ChangeResult, { kind: "done" }>,
): string {
  return `{"data":${present(replyView(context, reply), "the view of a reply").show(reply, context)}}`;
}

/**
 * Builds the error for a refusal. If the client chose its key, the message adds that the key will always return this
 * answer. With a key that the front-end issued, the original message is repeated unchanged.
 */
function refusalProblem(context: ChangeContext, { keyChosen }: RequestIdentity, refusal: Refusal): Problem {
  const problem = explainRefusal(context, refusal);
  if (keyChosen !== true || viewOf(context, refusal).isFinal) return problem;
  const message = `${problem.message} To try again, use a new Idempotency-Key: this one keeps this answer.`;
  return { ...problem, message };
}

/** Calls `then` exactly once: usually before this returns, later if an order has to be fetched. */
export function determineResult(
  context: ChangeContext,
  { outcome, pending }: SubmissionResult,
  identity: RequestIdentity,
  then: (result: ChangeResult) => void,
  showsCurrentOrder = false,
): void {
  const reply = outcome.kind === "reply" ? tryReadReply(outcome.reply) : undefined;
  if (reply?.kind === "replayed") {
    const { position } = reply.answer;
    const earlier = earlierOrder(context, reply.answer.outcome) ?? reply.answer.outcome;
    // The read must be as new as the repeated request, so that it sees any erasure before that request.
    const freshness = { kind: "at-least", position: reply.position } as const;
    const repeat = (whole: Decision | undefined): void =>
      // If the reply cannot be completed, the change was still executed. A retry with the same key returns its result.
      then(
        whole === undefined
          ? failedResult(outcomeUnknown)
          : { ...resultOf(context, identity, whole), position, replayed: true },
      );
    if (earlier.kind !== "reply")
      return fetchOrder(context, earlier, position, freshness, showsCurrentOrder, repeat);
    const view = replyView(context, earlier.reply);
    if (view?.complete === undefined) repeat(earlier.reply);
    else view.complete(earlier.reply, context, freshness, repeat);
  } else if (reply?.kind === "too-old")
    then(tooOldResult(context, identity, reply.position, pending.maybeExecuted));
  else if (reply?.kind === "refused" && schema.isTransient(reply)) {
    // This refusal says nothing about an earlier attempt, and the same key may succeed later.
    then(failedResult(pending.maybeExecuted ? outcomeUnknown : explainRefusal(context, reply.refusal)));
  } else if (reply !== undefined) {
    const { position } = reply;
    const order = earlierOrder(context, { kind: "reply", reply });
    if (order === undefined) then(resultOf(context, identity, reply));
    else
      fetchOrder(context, order, position, { kind: "at-least", position }, showsCurrentOrder, (placed) =>
        then(
          placed === undefined
            ? failedResult(outcomeUnknown)
            : { ...resultOf(context, identity, placed), isEarlier: true },
        ),
      );
  } else if (outcome.kind === "failed" && outcome.code === "unavailable")
    then(failedResult(identity.keySent ? notSubmitted.withKey : notSubmitted.withoutKey));
  else then(failedResult(outcomeUnknown));
}

function earlierOrder(
  { views }: ViewContext,
  outcome: Outcome,
): Exclude<Outcome, { readonly kind: "reply" }> | undefined {
  if (outcome.kind !== "reply") return undefined;
  const view = views.replies[outcome.reply.kind as Decision["kind"]];
  return view && "order" in view ? { kind: "order", number: view.order(outcome.reply as never) } : undefined;
}

function resultOf(
  context: ChangeContext,
  identity: RequestIdentity,
  reply: Exclude<Reply, { readonly kind: "replayed" | "too-old" }>,
): ChangeResult {
  const { position } = reply;
  if (reply.kind === "key-reused") return { kind: "problem", problem: keyReused, position, replayed: false };
  if (reply.kind === "refused") {
    const problem = refusalProblem(context, identity, reply.refusal);
    return { kind: "problem", problem, position, replayed: false };
  }
  // Without a view, the leader answered a different command, which says nothing about the fate of this one.
  if (!(reply.kind in context.views.replies)) return failedResult(outcomeUnknown);
  return { kind: "done", reply: reply as Decision, position, replayed: false };
}

/**
 * The market no longer has the answer. `maybeExecuted`: an earlier attempt may have been executed before its
 * answer was forgotten. But if the request has the form of rules that the market has replaced, "too old"
 * means that it was never executed and never will be.
 */
function tooOldResult(
  context: ChangeContext,
  identity: RequestIdentity,
  position: Position,
  maybeExecuted: boolean,
): ChangeResult {
  if (identity.usesFirstRules === true) return failedResult(rulesChanged.withKey);
  if (identity.keySent) return { kind: "problem", problem: keyExpired, position, replayed: false };
  if (identity.session !== undefined) context.sessionKeeper.forget(identity.session.id);
  return failedResult(maybeExecuted ? outcomeUnknown : sessionLost);
}

/**
 * A repeated answer contains only the order's number. The client is told the same as the first time, even if
 * the order was cancelled since. So any replica that has reached the position can answer, and the leader is
 * spared the orders of whole batches. With `isCurrent`, a placed order has its cancellation and returns.
 */
function fetchOrder(
  context: ChangeContext,
  { kind, number }: Exclude<Outcome, { readonly kind: "reply" }>,
  position: Position,
  freshness: Freshness,
  isCurrent: boolean,
  then: (reply: Decision | undefined) => void,
): void {
  const deadlineMs = context.now() + orderTimes.readDeadlineMs;
  context.replicas.ask({ kind: "order", number }, freshness, "replica", deadlineMs, (found) => {
    const state = found.kind === "rows" ? tryReadOrder(found.rows) : undefined;
    if (state === undefined) return then(undefined);
    const { order } = state;
    if (kind === "order") return then({ kind: "placed", position, order, ...(isCurrent && state) });
    const { cancellation, returns = [], events } = changesAsOf(state, position);
    return then({
      ...(events === undefined ? { kind: "returned" } : { kind: "order-state", events }),
      position,
      order,
      returns,
      ...(cancellation && { cancelledAt: cancellation.at }),
    });
  });
}

/**
 * Whether the reply includes the request's key. No key is issued for a request that was certainly not
 * executed.
 */
function includesKey(identity: RequestIdentity, status: number): boolean {
  return identity.keySent || status !== 503;
}

/**
 * Tells the session how a request ended. A client that has the key and lacks an answer may repeat the whole
 * request. So if any change has no answer, the answers of all its sequences are kept.
 */
export function settleSequences(
  identity: RequestIdentity,
  status: number,
  results: readonly ChangeStatus[],
): void {
  const { session, firstSequence = 0 } = identity;
  if (session === undefined) return;
  const someUnanswered = results.some(({ problem }) => problem !== undefined && problem.status >= 500);
  const open = someUnanswered && includesKey(identity, status);
  for (let i = 0; i < results.length; i++) {
    if (open) session.keepAnswer(firstSequence + i);
    else session.markDelivered(firstSequence + i);
  }
}

/** Headers with the request's key and the log position. */
export function changeHeaders(
  identity: RequestIdentity,
  status: number,
  position: Position | undefined,
  replayed: boolean,
): string[] {
  const headers: string[] = [];
  if (includesKey(identity, status)) headers.push("idempotency-key", identity.key);
  if (position !== undefined) headers.push("bazaar-position", String(position));
  if (replayed) headers.push("idempotent-replayed", "true");
  return headers;
}

/** Counts the result among the changes of its kind. */
export function countResult(counts: ChangeCounts, { replayed, isEarlier, problem }: ChangeStatus): void {
  if (replayed || isEarlier) counts.replayed++;
  else if (problem === undefined) counts.done++;
  else if (problem.status === 504) counts.unknown++;
  else if (problem.status === 503) counts.unavailable++;
  else counts.refused++;
}

/**
 * Refuses well-formed changes. Without a leader or capacity they count as unavailable, like changes that
 * failed after they were submitted.
 */
export function rejectChange(
  context: ChangeContext,
  http: HttpContext,
  problem: Problem,
  counts: ChangeCounts,
  changes: number,
): void {
  if (problem.status === 503) counts.unavailable += changes;
  else context.metrics.rejected++;
  respondProblem(http, problem);
}
