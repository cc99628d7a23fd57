/** A buyer's side of a sale's queue (docs/build/waiting-room.md): polls once, or until the buyer is admitted. */
import { readData, refusalOf } from "./answers.ts";
import { isInterruption } from "./failure.ts";
import { parsePlace } from "./parsers.generated.ts";
import type { Requester } from "./requester.ts";
import type { QueueRequest, QueueResult, WaitOptions, WaitResult } from "./sale-types.ts";

/** The minimum and maximum pause between two polls of a queue, whatever interval the service requests. */
const pollPauseMs = { min: 100, max: 600_000 } as const;

export function salePath(name: string): string {
  return `/-/sales/${encodeURIComponent(name)}`;
}

/**
 * Polls a sale's queue once. The request changes nothing in the market, so it is retried like a read and has no
 * idempotency key.
 */
export async function askQueue(
  api: Requester,
  sale: string,
  { ticket, customer }: QueueRequest,
  signal?: AbortSignal,
): Promise<QueueResult> {
  const what = api.request("POST", `${salePath(sale)}/queue`, { ticket, customer });
  const reply = await api.sender.send(what, { kind: "read" }, { signal });
  const { answer, facts } = reply;
  if (answer.status !== 200) return { ...refusalOf(reply, undefined), facts };
  const state = readData(answer, (body) => parsePlace(body.data));
  return { ...state, kind: state.status, facts };
}

export async function waitInQueue(api: Requester, sale: string, options: WaitOptions): Promise<WaitResult> {
  const { customer, signal, onProgress, onInterruption } = options;
  let { ticket } = options;
  for (;;) {
    const reply = await askQueue(api, sale, { ticket, customer }, signal).catch((error: unknown) => {
      // Do not retry until the buyer has a queue ticket. Without one, the buyer has no place to lose, and the error may
      // mean that the URL is wrong.
      if (ticket === undefined || !isInterruption(error)) throw error;
      onInterruption?.(error);
    });
    if (reply === undefined) {
      await api.sender.pauseAfterInterruption(signal);
      continue;
    }
    if (reply.kind === "refused") return reply;
    ticket = reply.ticket;
    onProgress?.(reply);
    const { kind } = reply;
    if (kind === "admitted" || kind === "sold-out") return { ...reply, kind };
    await api.sender.pause(
      Math.min(pollPauseMs.max, Math.max(pollPauseMs.min, 1_000 * reply.retryIn)),
      signal,
    );
  }
}
