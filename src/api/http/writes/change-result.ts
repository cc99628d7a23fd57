/**
 * Determines the outcome of a write request (such as an order, a cancellation or an edit of an item), and renders it
 * for the client.
 */

import { type Command, type Decision, type Refusal, type Reply, schema } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { ByteWriter } from "../../../lib/bytes.ts";
import type { Position } from "../../../lib/units.ts";
import { changesAsOf } from "../../../market/changes/order-changes.ts";
import type { Outcome } from "../../../market/state/reply.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import type { Freshness } from "../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { tryReadOrder, tryReadReply } from "../reads/decoding.ts";
import { type HttpContext, respondProblem } from "../request/http-context.ts";
import type { WriteOutcomeCounts } from "../request/metrics.ts";
import { notSubmitted, outcomeUnknown, type Problem, problem, sessionLost } from "../request/problem.ts";
import type { SubmissionResult } from "../services/replica-client.ts";
import type { ChangeContext, RefusalView, ReplyView, ViewContext } from "./change-context.ts";
import { idempotencyKeyReused, type RequestIdentity } from "./request-identity.ts";

const idempotencyKeyExpired = problem(
  "idempotency-key-expired",
  "This Idempotency-Key is too old: it is no longer known whether its request was executed. Check whether the order exists before you retry with a new key.",
);

const commandWriter = new ByteWriter(16 * 1024);

/** Encodes a command into a new buffer of exactly the encoded size. */
export function encodeCommand(command: Command): Uint8Array {
  commandWriter.reset();
  schema.command.write(commandWriter, command);
  return commandWriter.copy();
}

/** The log position of a write request and whether it succeeded, without the reply's content. */
export interface ChangeStatus {
  /** The log position at which the market decided the request. Undefined if the market did not answer. */
  readonly position?: Position;
  readonly replayed: boolean;
  /** Set if the order in this result was placed by an earlier request, and not by this one. */
  readonly isEarlier?: true;
  readonly problem?: Problem;
}

/** The outcome of a write request: the market's reply, or the error to send to the client. */
export type ChangeResult = ChangeStatus &
  (
    | { readonly kind: "done"; readonly reply: Decision }
    | { readonly kind: "problem"; readonly problem: Problem }
  );

/** Adapts an order's state to the request that it answers. */
export type OrderView = (state: OrderState) => OrderState;

/** Returns the number of the order that a write request placed, cancelled or returned, if there is one. */
export function orderNumberOf(result: ChangeResult): number | undefined {
  return result.kind === "done" && "order" in result.reply ? result.reply.order.number : undefined;
}

function failedResult(problem: Problem): ChangeResult {
  return { kind: "problem", problem, replayed: false };
}

function getRefusalView({ views }: ViewContext, { reason }: Refusal): RefusalView<Refusal> {
  return present(views.refusals[reason], "the view of a refusal") as RefusalView<Refusal>;
}

/** Converts a refusal to the error that the client receives. */
export function refusalToProblem(context: ViewContext, refusal: Refusal): Problem {
  const { status, message, facts, values, headers } = getRefusalView(context, refusal);
  const text = typeof message === "string" ? message : message(refusal, context);
  const all: Readonly<Record<string, unknown>> = values?.(refusal, context) ?? refusal;
  const given = Object.keys(facts ?? {}).flatMap((name) =>
    all[name] === undefined ? [] : [[name, all[name]]],
  );
  const explained = problem({ reason: refusal.reason, status }, text, facts && Object.fromEntries(given));
  return headers === undefined ? explained : { ...explained, headers: headers(refusal) };
}

function getReplyView({ views }: ViewContext, { kind }: Decision): ReplyView<Decision> | undefined {
  return views.replies[kind] as ReplyView<Decision> | undefined;
}

/**
 * Renders a successful write's result as JSON, for a whole reply or for one element of a batch's reply. `fields` come
 * first in its `data`, and must have other names than the view's own.
 */
export function renderResult(
  context: ViewContext,
  { reply }: { readonly reply: Decision },
  fields?: object,
): string {
  const view = present(getReplyView(context, reply), "the view of a reply");
  const shown = view.show(reply, context);
  return JSON.stringify({ data: fields === undefined ? shown : { ...fields, ...shown } });
}

/**
 * Builds the error for a refused command. If the client chose its own idempotency key, the message advises retrying
 * with a new key, because the old key will always return this refusal. Permanent refusals get no such advice.
 */
function refusalProblemWithKeyAdvice(
  context: ChangeContext,
  { keyChosen }: RequestIdentity,
  refusal: Refusal,
): Problem {
  const problem = refusalToProblem(context, refusal);
  if (keyChosen !== true || getRefusalView(context, refusal).isFinal) return problem;
  const message = `${problem.message} To try again, use a new Idempotency-Key: this one keeps this answer.`;
  return { ...problem, message, facts: { plainMessage: problem.message, ...problem.facts } };
}

/**
 * Converts the outcome of a submitted command to the result for the client. Calls `then` exactly once: usually before
 * returning, but later if an order has to be fetched from a replica.
 */
export function determineResult(
  context: ChangeContext,
  { outcome, pending }: SubmissionResult,
  identity: RequestIdentity,
  then: (result: ChangeResult) => void,
  showCurrentOrder?: OrderView,
): void {
  const reply = outcome.kind === "reply" ? tryReadReply(outcome.reply) : undefined;
  if (reply?.kind === "replayed") {
    const { position } = reply.answer;
    const earlier = findReferencedOrder(context, reply.answer.outcome) ?? reply.answer.outcome;
    // Read at the retry's log position or later. The state at the original request's position could show customer data
    // that has since been erased.
    const freshness = { kind: "at-least", position: reply.position } as const;
    const repeat = (whole: Decision | undefined): void =>
      // `whole` is undefined if the full reply could not be rebuilt. The write was executed anyway, so report an
      // unknown outcome: a retry with the same idempotency key will return its result.
      then(
        whole === undefined
          ? failedResult(outcomeUnknown)
          : { ...replyToResult(context, identity, whole), position, replayed: true },
      );
    if (earlier.kind !== "reply")
      return fetchOrder(context, earlier, position, freshness, showCurrentOrder, repeat);
    const view = getReplyView(context, earlier.reply);
    if (view?.complete === undefined) repeat(earlier.reply);
    else view.complete(earlier.reply, context, freshness, repeat);
  } else if (reply?.kind === "too-old")
    then(tooOldResult(context, identity, reply.position, pending.maybeExecuted));
  else if (reply?.kind === "refused" && schema.isTransient(reply)) {
    // The refusal is temporary, so a retry with the same idempotency key may succeed. If an earlier attempt may have
    // been executed, report an unknown outcome, because this refusal does not rule that out.
    then(failedResult(pending.maybeExecuted ? outcomeUnknown : refusalToProblem(context, reply.refusal)));
  } else if (reply !== undefined) {
    const { position } = reply;
    const order = findReferencedOrder(context, { kind: "reply", reply });
    if (order === undefined) then(replyToResult(context, identity, reply));
    else
      fetchOrder(context, order, position, { kind: "at-least", position }, showCurrentOrder, (placed) =>
        then(
          placed === undefined
            ? failedResult(outcomeUnknown)
            : { ...replyToResult(context, identity, placed), isEarlier: true },
        ),
      );
  } else if (outcome.kind === "failed" && outcome.code === "unavailable")
    then(failedResult(identity.keySent ? notSubmitted.withKey : notSubmitted.withoutKey));
  else then(failedResult(outcomeUnknown));
}

function findReferencedOrder(
  { views }: ViewContext,
  outcome: Outcome,
): Exclude<Outcome, { readonly kind: "reply" }> | undefined {
  if (outcome.kind !== "reply") return undefined;
  const view = views.replies[outcome.reply.kind as Decision["kind"]];
  return view && "order" in view ? { kind: "order", number: view.order(outcome.reply as never) } : undefined;
}

function replyToResult(
  context: ChangeContext,
  identity: RequestIdentity,
  reply: Exclude<Reply, { readonly kind: "replayed" | "too-old" }>,
): ChangeResult {
  const { position } = reply;
  if (reply.kind === "key-reused")
    return { kind: "problem", problem: idempotencyKeyReused, position, replayed: false };
  if (reply.kind === "refused") {
    const problem = refusalProblemWithKeyAdvice(context, identity, reply.refusal);
    return { kind: "problem", problem, position, replayed: false };
  }
  // If this API cannot render this kind of reply, the reply must belong to a different command. So this command's
  // outcome is unknown.
  if (!(reply.kind in context.views.replies)) return failedResult(outcomeUnknown);
  return { kind: "done", reply: reply as Decision, position, replayed: false };
}

/**
 * Builds the error for the market's reply `too-old`, which means that the request's stored reply has expired.
 *
 * `maybeExecuted` says that an earlier attempt of the request may have been executed.
 */
function tooOldResult(
  context: ChangeContext,
  identity: RequestIdentity,
  position: Position,
  maybeExecuted: boolean,
): ChangeResult {
  if (identity.keySent) return { kind: "problem", problem: idempotencyKeyExpired, position, replayed: false };
  if (identity.session !== undefined) context.sessionKeeper.forget(identity.session.id);
  return failedResult(maybeExecuted ? outcomeUnknown : sessionLost);
}

/**
 * Rebuilds the reply to a repeated request by reading the order from a replica. A stored reply has only the order's
 * number, so that the leader need not resend the orders of whole batches.
 *
 * The client gets the same reply as the first time, even if the order was cancelled since, so any replica that has
 * reached `position` can answer. But if `showCurrent` is set, a placed order is shown with its later cancellation and
 * returns.
 */
function fetchOrder(
  context: ChangeContext,
  { kind, number }: Exclude<Outcome, { readonly kind: "reply" }>,
  position: Position,
  freshness: Freshness,
  showCurrent: OrderView | undefined,
  then: (reply: Decision | undefined) => void,
): void {
  const deadlineMs = context.now() + requestTimeouts.readDeadlineMs;
  context.replicas.ask({ kind: "order", number }, freshness, "replica", deadlineMs, (found) => {
    const state = found.kind === "rows" ? tryReadOrder(found.rows) : undefined;
    if (state === undefined) return then(undefined);
    const { order } = state;
    if (kind === "order") return then({ kind: "placed", position, order, ...showCurrent?.(state) });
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
 * Whether the reply gets an `Idempotency-Key` header. A key that the client sent is always echoed. A key that the
 * front-end generated is left out of a 503, because that request certainly had no effect.
 */
function replyIncludesKey(identity: RequestIdentity, status: number): boolean {
  return identity.keySent || status !== 503;
}

/**
 * Records in the front-end's session whether the market must keep the stored replies of a finished request. If any
 * command of the request got no result, a client that has the idempotency key may repeat the whole request. In that
 * case the replies to all its commands are kept.
 */
export function markRepliesKeptOrDelivered(
  identity: RequestIdentity,
  status: number,
  results: readonly ChangeStatus[],
): void {
  const { session, firstSequence = 0 } = identity;
  if (session === undefined) return;
  const someUnanswered = results.some(({ problem }) => problem !== undefined && problem.status >= 500);
  const open = someUnanswered && replyIncludesKey(identity, status);
  for (let i = 0; i < results.length; i++) {
    if (open) session.keepAnswer(firstSequence + i);
    else session.markDelivered(firstSequence + i);
  }
}

/**
 * Builds the reply headers of a write request: its idempotency key, its log position, and whether the reply is a
 * replay.
 */
export function changeHeaders(
  identity: RequestIdentity,
  status: number,
  position: Position | undefined,
  replayed: boolean,
): string[] {
  const headers: string[] = [];
  if (replyIncludesKey(identity, status)) headers.push("idempotency-key", identity.key);
  if (position !== undefined) headers.push("bazaar-position", String(position));
  if (replayed) headers.push("idempotent-replayed", "true");
  return headers;
}

/** Increments the counter for this write request's outcome. */
export function countResult(
  counts: WriteOutcomeCounts,
  { replayed, isEarlier, problem }: ChangeStatus,
): void {
  if (replayed || isEarlier) counts.replayed++;
  else if (problem === undefined) counts.done++;
  else if (problem.status === 504) counts.unknown++;
  else if (problem.status === 503) counts.unavailable++;
  else counts.refused++;
}

/**
 * Refuses a well-formed write request without submitting it. `changes` is the number of commands in the request. If the
 * status is 503, the metrics count each of those commands as unavailable.
 */
export function rejectChange(
  context: ChangeContext,
  http: HttpContext,
  problem: Problem,
  counts: WriteOutcomeCounts,
  changes: number,
): void {
  if (problem.status === 503) counts.unavailable += changes;
  else context.metrics.rejected++;
  respondProblem(http, problem);
}
