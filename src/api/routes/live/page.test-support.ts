/** A test client that watches a live stock stream, as a browser page would. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type ClientRequest, get, type IncomingMessage } from "node:http";
import { isDeepStrictEqual } from "node:util";

export interface LiveEvent {
  readonly items: readonly Record<string, unknown>[];
  readonly stale?: true;
}

export interface TestPage {
  readonly reply: IncomingMessage;
  /** Resolves to the next event, or to undefined if the stream has ended. */
  next(): Promise<LiveEvent | undefined>;
  /** Skips events until one equals `event`. Fails if the stream ends first. */
  until(event: LiveEvent): Promise<void>;
  close(): void;
}

async function* parseEvents(reply: IncomingMessage): AsyncGenerator<LiveEvent, undefined> {
  let text = "";
  for await (const chunk of reply.setEncoding("utf8")) {
    const blocks = (text + chunk).split("\n\n");
    text = blocks.pop() ?? "";
    for (const block of blocks) if (block.startsWith("data: ")) yield JSON.parse(block.slice(6));
  }
  return undefined;
}

/** Waits for the response to a request, asserts that it is an event stream, and returns a client that reads it. */
export async function readEventStream(request: ClientRequest): Promise<TestPage> {
  const [reply] = (await once(request, "response")) as [IncomingMessage];
  assert.deepEqual([reply.statusCode, reply.headers["content-type"]], [200, "text/event-stream"]);
  const events = parseEvents(reply);
  const next = async (): Promise<LiveEvent | undefined> => (await events.next()).value;
  return {
    reply,
    next,
    async until(expected) {
      for (let event = await next(); !isDeepStrictEqual(event, expected); event = await next())
        assert.ok(event, `the stream ended before ${JSON.stringify(expected)}`);
    },
    close: () => void request.destroy(),
  };
}

export const openLiveStream = (url: string, headers: Record<string, string> = {}): Promise<TestPage> =>
  readEventStream(get(url, { agent: false, headers }));

/** Builds the expected stock event for a single item. */
export const stockEvent = (name: string, available: number, held = 0): LiveEvent => ({
  items: [{ name, available, held }],
});
