/**
 * Builds the reply body for a batch of orders, as the orders' results arrive. The body can have tens of megabytes. It
 * is kept in buffers rather than strings, because the garbage collector blocks the thread while it copies large
 * strings.
 */
import { batchLimits } from "../../../http/request/limits.ts";

export class BatchReply {
  /** The reply's body, as a list of buffers (usually few). It is complete once every order has its result. */
  readonly parts: Buffer[] = [];
  /** The JSON results that are not yet copied into a buffer, indexed by the order's place in the batch. */
  readonly #pendingResults: (string | undefined)[];
  /** The results from index `#partStart` up to, but not including, `#partEnd` have arrived, and will go into the next buffer. */
  #partStart = 0;
  #partEnd = 0;
  #partCharacters = 0;

  constructor(orders: number) {
    this.#pendingResults = new Array(orders);
  }

  /** Sets the JSON of one order's result. Results may come in any order. */
  setResult(place: number, json: string): void {
    const texts = this.#pendingResults;
    texts[place] = json;
    for (let text = texts[this.#partEnd]; text !== undefined; text = texts[this.#partEnd]) {
      this.#partEnd++;
      this.#partCharacters += text.length;
      if (this.#partEnd === texts.length || this.#partCharacters >= batchLimits.replyPartCharacters)
        this.#endPart();
    }
  }

  #endPart(): void {
    const start = this.#partStart === 0 ? '{"data":[' : ",";
    const end = this.#partEnd === this.#pendingResults.length ? "]}" : "";
    this.parts.push(
      Buffer.from(start + this.#pendingResults.slice(this.#partStart, this.#partEnd).join(",") + end),
    );
    this.#pendingResults.fill(undefined, this.#partStart, this.#partEnd);
    this.#partStart = this.#partEnd;
    this.#partCharacters = 0;
  }
}
