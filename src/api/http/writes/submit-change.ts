/** The steps that all write requests share: read the body, submit a command, and answer with the result. */

import { type Decision, type IdentifiedCommand, schema } from "../../../app/schema.ts";
import { isPublicCaller } from "../request/caller.ts";
import {
  type BufferedHttpContext,
  type HttpContext,
  type NodeHttpContext,
  recordWait,
  respond,
  respondProblem,
  runRequestStep,
  serverTiming,
} from "../request/http-context.ts";
import { readJson } from "../request/json-body.ts";
import type { WriteOutcomeCounts } from "../request/metrics.ts";
import type { Problem } from "../request/problem.ts";
import type { SubmissionCallback, SubmissionResult } from "../services/replica-client.ts";
import type { ChangeContext, ViewContext } from "./change-context.ts";
import {
  type ChangeResult,
  changeHeaders,
  countResult,
  determineResult,
  encodeCommand,
  markRepliesKeptOrDelivered,
  type OrderView,
  orderNumberOf,
  rejectChange,
  renderResult,
} from "./change-result.ts";
import { identifyRequest, type RequestIdentity, whenIdempotencyKeyReadable } from "./request-identity.ts";

export type CommandFactory = (identity: RequestIdentity) => IdentifiedCommand;

/**
 * Reads the JSON body of a write request, and passes it to `read`. If the request has an idempotency key, it first
 * waits until the market's rules version is known, because the key's interpretation depends on it.
 */
export function readChangeBody(
  context: ChangeContext,
  http: NodeHttpContext | BufferedHttpContext,
  read: (body: unknown) => void,
  empty?: unknown,
): void {
  const handle = (body: unknown): void =>
    whenIdempotencyKeyReadable(context, http, () => runRequestStep(http, () => read(body)));
  readJson(http, handle, { empty });
}

export interface AnswerOptions extends Pick<ViewContext, "showOrder"> {
  /** Delays the HTTP reply by this long after the market has answered. */
  readonly delayMs?: number;
  /** Extra fields for the `data` object of a successful reply. */
  readonly replyFields?: object;
  /** Reads `replyFields` that depend on the market's reply. The change is made, so if this fails, they are left out. */
  readonly readFields?: (reply: Decision) => Promise<object>;
  /**
   * If set, the reply to a repeated request shows what this returns for the order as it is now, with any cancellation
   * or returns. By default it shows the order as it was placed.
   */
  readonly showCurrentOrder?: OrderView;
  /** May return a step that answers the request in place of this error. Use it only for transient refusals. */
  readonly followUp?: (problem: Problem) => (() => void) | undefined;
}

/**
 * Rendering a reply of this many bytes, such as an order with hundreds of taxes or refunds, can block the front-end for
 * 100 ms. Other orders have just waited for the replicas to apply that change, so a pause lets their replies pass first.
 */
const longReply = { bytes: 32 * 1024, pauseMs: 50 } as const;

const pauseBeforeRenderingMs = ({ outcome }: SubmissionResult): number =>
  outcome.kind === "reply" && outcome.reply.length >= longReply.bytes ? longReply.pauseMs : 0;

export function submitChange(
  context: ChangeContext,
  http: HttpContext,
  counts: WriteOutcomeCounts,
  createCommand: CommandFactory,
  answering: AnswerOptions = {},
): void {
  const { showCurrentOrder, readFields } = answering;
  const nowMs = context.now();
  const identity = identifyRequest(context, http, nowMs, "single");
  if ("status" in identity) return rejectChange(context, http, identity, counts, 1);
  context.changeMonitor.submitted(nowMs);
  const settled: SubmissionCallback = (settlement, settledMs) => {
    context.changeMonitor.recordLatency(settledMs, settledMs - nowMs);
    recordWait(http, "commit", nowMs, settledMs);
    const delayMs = Math.max(answering.delayMs ?? 0, pauseBeforeRenderingMs(settlement));
    let isReading = false;
    const answer = (result: ChangeResult): void => {
      const next = result.kind === "problem" ? answering.followUp?.(result.problem) : undefined;
      if (next !== undefined) {
        markRepliesKeptOrDelivered(identity, 200, [result]);
        return runRequestStep(http, next);
      }
      countResult(counts, result);
      if (isReading) recordWait(http, "read replica", settledMs + delayMs);
      if (readFields === undefined || result.kind === "problem")
        return answerChange(context, http, identity, result, answering);
      return void readFields(result.reply)
        .catch(() => ({}))
        .finally(() => recordWait(http, "read replica", settledMs + delayMs))
        .then((replyFields) => answerChange(context, http, identity, result, { ...answering, replyFields }));
    };
    const conclude = (): void => {
      runRequestStep(http, () => determineResult(context, settlement, identity, answer, showCurrentOrder));
      // A result that is still missing now is being read from a replica.
      isReading = true;
    };
    if (delayMs === 0) conclude();
    else setTimeout(conclude, delayMs);
  };
  const command = createCommand(identity);
  http.logged?.recordCommand(command);
  const toAnnounce = schema.kindOf(command).announcedItems?.(command);
  context.replicas.submit(nowMs, encodeCommand(command), settled, toAnnounce, http.logged?.observers);
}

/**
 * Returns the context for rendering a reply to this caller. Buyers and strangers get the public renderer, which omits
 * hidden components of the bundles that they ordered. They also get the secret with which they can read their order.
 */
export function viewContextForCaller(
  context: ViewContext,
  { caller }: HttpContext,
  showOrder?: ViewContext["showOrder"],
): ViewContext {
  const isPublic = isPublicCaller(caller);
  if (showOrder === undefined && !isPublic) return context;
  const { views, renderer, hasToken, idempotencyKeys, warnOnce } = context;
  return {
    views,
    renderer: renderer.for("public"),
    showOrder,
    hasToken,
    isPublic,
    idempotencyKeys,
    warnOnce,
  };
}

export function answerChange(
  context: ChangeContext,
  http: HttpContext,
  identity: RequestIdentity,
  result: ChangeResult,
  { replyFields, showOrder }: AnswerOptions = {},
): void {
  const status = result.kind === "problem" ? result.problem.status : 200;
  const headers = changeHeaders(identity, status, result.position, result.replayed);
  headers.push("server-timing", serverTiming(http, context.now()));
  if (http.logged !== undefined) http.logged.order ??= orderNumberOf(result);
  if (result.kind === "problem") respondProblem(http, result.problem, headers);
  else
    runRequestStep(http, () =>
      respond(
        http,
        200,
        renderResult(viewContextForCaller(context, http, showOrder), result, replyFields),
        headers,
      ),
    );
  // Let the market drop its stored reply only after the HTTP reply has been sent. If this request ends with a 500
  // instead, the client's retry will still need the stored reply.
  markRepliesKeptOrDelivered(identity, status, [result]);
}
