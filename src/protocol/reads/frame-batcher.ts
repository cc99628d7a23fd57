/** Collects the messages of one event loop turn and sends them together, in as few frames as the size limit allows. */

import type { Connection } from "../../lib/net/connection.ts";
import type { OutgoingFrame } from "../../lib/net/frame.ts";
import { type ReadReply, serviceFrames } from "../service.ts";

/**
 * A new frame is started once the current one reaches this size, because the replies of one event loop turn can exceed
 * the protocol's largest frame.
 */
const frameBytesTarget = 1024 * 1024;
/** Upper bound of the encoding overhead of one message in a frame. */
const messageOverheadBytes = 32;

/**
 * While a connection has more unsent bytes than this, its requests for lists are postponed until the peer has read some
 * replies.
 */
const backlogBytesMax = 4 * 1024 * 1024;

/**
 * Splits a list of messages into consecutive groups that each fit into one frame. A message larger than a frame gets a
 * group of its own.
 */
export function* splitIntoFrames<T>(
  list: readonly T[],
  sizeOf: (item: T) => number,
): Generator<readonly T[]> {
  let start = 0;
  let bytes = 0;
  for (let i = 0; i < list.length; i++) {
    const size = sizeOf(list[i] as T) + messageOverheadBytes;
    bytes += size;
    if (bytes <= frameBytesTarget || i === start) continue;
    yield list.slice(start, i);
    start = i;
    bytes = size;
  }
  if (start < list.length) yield start === 0 ? list : list.slice(start);
}

/**
 * Sends a frame that the peer has requested. If the send queue is full because the peer does not read, the connection
 * is closed. The peer then reconnects, and requests again what it still needs.
 */
export function sendOrDisconnect<T>(connection: Connection, frame: OutgoingFrame<T>, value: T): void {
  if (connection.closed || connection.send(frame, value)) return;
  connection.close(
    new Error("the send queue is full because the peer is not reading replies, so the connection was closed"),
  );
}

export class FrameBatcher<T> {
  readonly #connection: Connection;
  readonly #frame: OutgoingFrame<readonly T[]>;
  readonly #sizeOf: (message: T) => number;
  #messages: T[] = [];

  constructor(connection: Connection, frame: OutgoingFrame<readonly T[]>, sizeOf: (message: T) => number) {
    this.#connection = connection;
    this.#frame = frame;
    this.#sizeOf = sizeOf;
  }

  /**
   * Queues a message, to be sent at the end of this event loop turn. Most requests of one frame are answered in the
   * same turn, so their replies share a frame.
   */
  add(message: T): void {
    if (this.#messages.push(message) === 1) queueMicrotask(() => this.#flush());
  }

  #flush(): void {
    const messages = this.#messages;
    this.#messages = [];
    for (const run of splitIntoFrames(messages, this.#sizeOf))
      sendOrDisconnect(this.#connection, this.#frame, run);
  }
}

/** A connected process that sends read requests, and to which this process replies. */
export interface Requester {
  reply(reply: ReadReply): void;
  /** Whether the requester's connection is closed, so that replies are discarded. */
  readonly isDisconnected: boolean;
  /** Whether the requester has a backlog of unread replies, so that long replies should wait. */
  readonly isBacklogged: boolean;
}

export function createRequester(connection: Connection): Requester {
  const replies = new FrameBatcher<ReadReply>(connection, serviceFrames.readReplies, (reply) =>
    reply.kind === "rows" ? reply.rows.length : 0,
  );
  return {
    reply: (reply) => replies.add(reply),
    get isDisconnected() {
      return connection.closed;
    },
    get isBacklogged() {
      return connection.queuedBytes > backlogBytesMax;
    },
  };
}
