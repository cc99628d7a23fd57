/** How the features' simulated clients repeat a request until it is answered, and read the whole feed. */
import { assert } from "../../../src/lib/assert.ts";
import type { Outcome } from "../modules/http.ts";
import type { Reply } from "../world/http-client.ts";

export interface Page<Data> {
  readonly data: Data;
  readonly next?: string;
}

/** The longest usual pause before a retry. */
export const retryMs = 300;

export const isTransient = ({ status }: Reply): boolean => [429, 503, 504].includes(status);

/** Repeats `send`, with a `pause` after each failure. Attempts count from 1. */
export async function untilAnswered(
  send: (attempt: number) => Promise<Outcome>,
  pause: () => Promise<void>,
  isRetryable = isTransient,
): Promise<Reply> {
  for (let attempt = 1; ; attempt++) {
    const outcome = await send(attempt);
    if (outcome.kind === "reply" && !isRetryable(outcome)) return outcome;
    await pause();
  }
}

/** Returns the body of the reply to `what`. Any status but 200 fails the run. */
export function okBody<Data>({ status, body }: Reply, what: unknown): Page<Data> {
  assert(status === 200, () => `${JSON.stringify(what)} was answered ${status} ${body}`);
  return JSON.parse(body);
}

export async function readFeed<Change>(
  get: (url: string) => Promise<Page<Change[]>>,
  after = "0",
): Promise<Change[]> {
  const { data, next } = await get(`/changes?after=${after}&limit=1000`);
  return next === after ? data : [...data, ...(await readFeed(get, next))];
}
