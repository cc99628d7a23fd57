/** A connection that records the frames sent on it. */
import { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import type { Connection } from "../../lib/net/connection.ts";
import type { Frame, OutgoingFrame } from "../../lib/net/frame.ts";

export interface SentFrame {
  readonly kind: number;
  readonly body: Uint8Array;
}

export class FakeConnection
  implements Pick<Connection, "send" | "sendWithNext" | "close" | "closed" | "queuedBytes">
{
  readonly frames: SentFrame[] = [];
  closed = false;
  /** The number of bytes that this fake reports as waiting to be sent. Tests set it to simulate a slow reader. */
  queuedBytes = 0;
  #nextSend = Promise.withResolvers<void>();
  /** Frames queued by `sendWithNext`, which the next call of `send` delivers. */
  readonly #unsent: SentFrame[] = [];

  sendWithNext<T>({ kind, write }: OutgoingFrame<T>, value: T): boolean {
    if (this.closed) return false;
    const body = new ByteWriter(64);
    write(body, value);
    this.#unsent.push({ kind, body: body.finish() });
    return true;
  }

  send<T>(frame: OutgoingFrame<T>, value: T): boolean {
    if (!this.sendWithNext(frame, value)) return false;
    this.frames.push(...this.#unsent.splice(0));
    this.#nextSend.resolve();
    this.#nextSend = Promise.withResolvers();
    return true;
  }

  close(): void {
    this.closed = true;
  }

  /** Returns the contents of all frames of this kind so far. */
  sent<T>({ kind, read }: Frame<T>): T[] {
    return this.frames
      .filter((frame) => frame.kind === kind)
      .map((frame) => read(new ByteReader(frame.body)));
  }

  /** Resolves to the first frame of this kind that satisfies `holds`, once it is sent. */
  async first<T>(frame: Frame<T>, holds: (read: T) => boolean = () => true): Promise<T> {
    for (;;) {
      const found = this.sent(frame).find(holds);
      if (found !== undefined) return found;
      await this.#nextSend.promise;
    }
  }

  /** Casts this fake to `Connection`, for code that requires the real class. */
  asConnection(): Connection {
    return this as unknown as Connection;
  }
}
