/**
 * Tracks the unanswered commands that this front-end has submitted for traced HTTP requests, to add their steps to the
 * traces (protocol/request-events.ts).
 */
import type { SubmissionCallback } from "../../../api/http/services/replica-client.ts";
import type { TracedRequest } from "../../../protocol/request-events.ts";
import type { PendingSubmission } from "./outbox.ts";

export class TracedSubmissions {
  readonly #traces = new Map<SubmissionCallback, TracedRequest>();
  /**
   * The traced requests whose items have not been claimed yet. (A claim tells the leader in advance that this front-end
   * will not serve those items from its cache.) Each trace gets a step when the claim is sent.
   */
  #tracesAwaitingClaim: TracedRequest[] = [];

  get size(): number {
    return this.#traces.size;
  }

  /**
   * Starts tracing a command that is submitted for a traced request. Returns a wrapper of the completion callback
   * `settled`, which also ends the tracing. The caller must submit the command with the wrapper instead of `settled`.
   */
  add(trace: TracedRequest, settled: SubmissionCallback, claims: boolean): SubmissionCallback {
    if (claims) this.#tracesAwaitingClaim.push(trace);
    const traced: SubmissionCallback = (result, nowMs) => {
      this.#traces.delete(traced);
      settled(result, nowMs);
    };
    this.#traces.set(traced, trace);
    return traced;
  }

  recordClaim(isClaimed: boolean): void {
    if (this.#tracesAwaitingClaim.length === 0) return;
    if (isClaimed) for (const trace of this.#tracesAwaitingClaim) trace.step({ kind: "items-claimed" });
    this.#tracesAwaitingClaim = [];
  }

  /**
   * Adds a "command sent" step to each command's trace, if it has one. Returns the messages that tell the leader which
   * commands to trace.
   */
  recordSending(
    submissions: readonly PendingSubmission<SubmissionCallback>[],
    to: string,
  ): readonly { correlationId: number; request: number }[] {
    return submissions.flatMap(({ correlationId, request, sent }) => {
      const trace = this.#traces.get(request);
      trace?.step({ kind: "command-sent", to, isRepeated: sent });
      return trace === undefined ? [] : { correlationId, request: trace.number };
    });
  }
}
