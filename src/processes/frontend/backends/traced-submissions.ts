/** The submissions in flight whose requests are traced (protocol/request-events.ts). */
import type { OnSettled } from "../../../api/http/services/replica-client.ts";
import type { TracedRequest } from "../../../protocol/request-events.ts";
import type { PendingSubmission } from "./outbox.ts";

export class TracedSubmissions {
  readonly #traces = new Map<OnSettled, TracedRequest>();
  /**
   * The traced requests whose items will be in the next claim (advance acknowledgement of cache invalidations) sent to
   * the leader.
   */
  #claiming: TracedRequest[] = [];

  get size(): number {
    return this.#traces.size;
  }

  /**
   * Registers a traced submission. Returns a wrapper of `settled`, which the caller must pass to the outbox in its
   * place.
   */
  add(trace: TracedRequest, settled: OnSettled, claims: boolean): OnSettled {
    if (claims) this.#claiming.push(trace);
    const traced: OnSettled = (result, nowMs) => {
      this.#traces.delete(traced);
      settled(result, nowMs);
    };
    this.#traces.set(traced, trace);
    return traced;
  }

  claimed(isClaimed: boolean): void {
    if (this.#claiming.length === 0) return;
    if (isClaimed) for (const trace of this.#claiming) trace.step({ kind: "items-claimed" });
    this.#claiming = [];
  }

  /** Reports that these submissions are being sent. Returns the frames that tell the leader which of them are traced. */
  sending(
    submissions: readonly PendingSubmission<OnSettled>[],
    to: string,
  ): readonly { correlationId: number; request: number }[] {
    return submissions.flatMap(({ correlationId, request, sent }) => {
      const trace = this.#traces.get(request);
      trace?.step({ kind: "command-sent", to, isRepeated: sent });
      return trace === undefined ? [] : { correlationId, request: trace.number };
    });
  }
}
