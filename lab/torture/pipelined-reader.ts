/**
 * Sends reads on one connection without waiting for their answers (HTTP/1.1 pipelining), to catch stale reads from a
 * front-end that was paused.
 *
 * When a paused process resumes, it handles its connections in the order in which data arrived on them. An ordinary
 * read that is sent after a change is therefore handled after the leader's invalidation, and cannot be stale. With
 * pipelining, an early unanswered request puts this connection near the front. All later reads on it are then handled
 * before the leader's invalidation.
 */
import { connect, type Socket } from "node:net";
import { monotonicNs } from "../../src/client/clock.ts";
import { present } from "../../src/lib/assert.ts";
import { createReplySplitter } from "../harness/reply-splitter.ts";

export interface PipelinedAnswer {
  readonly path: string;
  readonly start: number;
  readonly end: number;
  readonly status: number;
  readonly position: number;
  readonly cache: string | undefined;
  readonly body: string;
}

/** The maximum number of unanswered requests. At the limit, no more are sent. */
const maxPendingRequests = 500;

/** Returns a function that stops reading. Unanswered reads need not be recorded, because a read has no effect. */
export function startPipelinedReader(
  port: number,
  everyMs: number,
  nextPath: () => string,
  onAnswer: (answer: PipelinedAnswer) => void,
): () => void {
  let pending: Pick<PipelinedAnswer, "path" | "start">[] = [];
  const open = (): Socket => {
    pending = [];
    let end = 0;
    const split = createReplySplitter(({ status, body, header }) => {
      const asked = present(pending.shift(), "a request for every answer");
      const position = Number(header("bazaar-position") ?? -1);
      onAnswer({ ...asked, end, status, position, cache: header("x-cache"), body });
    });
    const opened = connect({ port, host: "127.0.0.1", noDelay: true }).setEncoding("latin1");
    // Errors are expected when the front-end is killed. The timer then connects again.
    return opened
      .on("error", () => undefined)
      .on("data", (text: string) => {
        end = monotonicNs();
        split(text);
      });
  };
  let socket = open();
  const timer = setInterval(() => {
    if (socket.destroyed) socket = open();
    if (socket.connecting || pending.length > maxPendingRequests) return;
    const path = nextPath();
    pending.push({ path, start: monotonicNs() });
    socket.write(`GET ${path} HTTP/1.1\r\nhost: bazaar\r\n\r\n`);
  }, everyMs);
  return () => {
    clearInterval(timer);
    socket.destroy();
  };
}
