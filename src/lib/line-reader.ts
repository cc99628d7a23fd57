/** Splits a stream of bytes into lines of limited length. */
import { StringDecoder } from "node:string_decoder";

export class LineReader {
  readonly #charactersMax: number;
  readonly #onLine: (line: string) => void;
  readonly #decoder = new StringDecoder("utf8");
  #partialLine = "";

  constructor(charactersMax: number, line: (line: string) => void) {
    this.#charactersMax = charactersMax;
    this.#onLine = line;
  }

  /** Consumes a chunk. Returns false if a line is longer than `charactersMax`. The caller must then close the stream. */
  push(chunk: Buffer): boolean {
    const parts = (this.#partialLine + this.#decoder.write(chunk)).split("\n");
    this.#partialLine = parts.pop() ?? "";
    for (const part of parts) {
      if (part.length > this.#charactersMax) return false;
      this.#onLine(part);
    }
    return this.#partialLine.length <= this.#charactersMax;
  }
}
