/**
 * Passes a front-end's access log to its supervisor, many lines in one message. Only one message is under way at a time,
 * so a stalled supervisor causes dropped lines, but no memory growth or delay.
 */

/** Lines are batched for this long before they are sent. A front-end that is killed loses its current batch. */
const batchIntervalMs = 20;
/** The lines are ASCII, so characters are bytes. */
const waitingBytesMax = 2 * 1024 * 1024;

/** Sends lines, and the number of lines dropped after them. Resolves when the operating system has accepted the message. */
export type SendLines = (lines: string, dropped: number) => Promise<void>;

export class AccessLogBuffer {
  readonly #send: SendLines;
  #waiting = "";
  #dropped = 0;
  #sending: Promise<void> | undefined;

  constructor(send: SendLines) {
    this.#send = send;
  }

  add(line: string): void {
    if (this.#waiting.length + line.length > waitingBytesMax) this.#dropped++;
    else this.#waiting += line;
    this.#sending ??= this.#sendAll();
  }

  /** Resolves when all queued lines have been sent. */
  async sent(): Promise<void> {
    await this.#sending;
  }

  async #sendAll(): Promise<void> {
    do {
      await new Promise((resolve) => setTimeout(resolve, batchIntervalMs));
      const sent = this.#send(this.#waiting, this.#dropped);
      this.#waiting = "";
      this.#dropped = 0;
      await sent;
    } while (this.#waiting !== "" || this.#dropped > 0);
    this.#sending = undefined;
  }
}
