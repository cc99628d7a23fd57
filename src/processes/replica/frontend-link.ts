/**
 * A replica's connection to one front-end. The results of the front-end's commands are batched, so that one frame can
 * carry those of several log entries.
 */
import type { FailureCode } from "../../lib/failure.ts";
import type { Connection } from "../../lib/net/connection.ts";
import type { OutgoingFrame } from "../../lib/net/frame.ts";
import type { FrontendId } from "../../lib/units.ts";
import {
  createRequester,
  FrameBatcher,
  type Requester,
  sendOrDisconnect,
} from "../../protocol/reads/frame-batcher.ts";
import { type SubmissionOutcome, serviceFrames } from "../../protocol/service.ts";

export class FrontendLink {
  readonly name: string;
  readonly id: FrontendId;
  /** The replica sends its replies to this front-end's read requests through this object. */
  readonly requester: Requester;
  /** The newest version of the market's rules that this front-end supports, according to its own report. */
  knownRules = 1;
  /**
   * The traced requests whose commands will arrive in the front-end's next frame, each with its command's correlation
   * id.
   */
  readonly traced: { readonly correlationId: number; readonly request: number }[] = [];
  readonly #connection: Connection;
  readonly #outcomes: FrameBatcher<SubmissionOutcome>;

  constructor(name: string, id: FrontendId, connection: Connection) {
    this.name = name;
    this.id = id;
    this.requester = createRequester(connection);
    this.#connection = connection;
    this.#outcomes = new FrameBatcher(connection, serviceFrames.outcomes, (outcome) =>
      outcome.kind === "reply" ? outcome.reply.length : 0,
    );
  }

  reply(correlationId: number, reply: Uint8Array): void {
    this.#outcomes.add({ kind: "reply", correlationId, reply });
  }

  fail(correlationId: number, code: FailureCode): void {
    this.#outcomes.add({ kind: "failed", correlationId, code });
  }

  /** Sends a frame at once. If the send buffer is full because the front-end is not reading, closes the connection. */
  send<T>(frame: OutgoingFrame<T>, value: T): void {
    sendOrDisconnect(this.#connection, frame, value);
  }

  /** Queues a frame without sending it yet. It goes out together with the frame of the next `send` call. */
  sendWithNext<T>(frame: OutgoingFrame<T>, value: T): void {
    if (!this.#connection.sendWithNext(frame, value)) this.send(frame, value);
  }
}
