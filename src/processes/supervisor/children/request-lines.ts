/**
 * Passes a front-end's access log to its supervisor, many lines in one message. Only one message is under way at a time,
 * so a supervisor that stands still costs lines, and neither memory nor time.
 */

/** Lines wait this long for others. A front-end that is killed loses them. */
const collectMs = 20;
/** The lines are ASCII, so characters are bytes. */
const waitingBytesMax = 2 * 1024 * 1024;

/** `dropped`: the number of lines that were left out after these. Resolves when the system has taken the message. */
export type SendLines = (lines: string, dropped: number) => Promise<void>;

export class RequestLines {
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

  /** Resolves when no line waits. */
  async sent(): Promise<void> {
    await this.#sending;
  }

  async #sendAll(): Promise<void> {
    do {
      await new Promise((resolve) => setTimeout(resolve, collectMs));
      const sent = this.#send(this.#waiting, this.#dropped);
      this.#waiting = "";
      this.#dropped = 0;
      await sent;
    } while (this.#waiting !== "" || this.#dropped > 0);
    this.#sending = undefined;
  }
}
