/** The submissions in flight whose requests are traced (protocol/request-events.ts). */
import type { SubmissionCallback } from "../../../api/http/services/replica-client.ts";
import type { TracedRequest } from "../../../protocol/request-events.ts";
import type { PendingSubmission } from "./outbox.ts";

export class TracedSubmissions {
  readonly #traces = new Map<SubmissionCallback, TracedRequest>();
  /**
   * The traced requests whose items will be in the next claim (advance acknowledgement of cache invalidations) sent to
   * the leader.
   */
  #tracesAwaitingClaim: TracedRequest[] = [];

  get size(): number {
    return this.#traces.size;
  }

  /**
   * Registers a traced submission. Returns a wrapper of `settled`, which the caller must pass to the outbox in its
   * place.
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

  /** Reports that these submissions are being sent. Returns the frames that tell the leader which of them are traced. */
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
