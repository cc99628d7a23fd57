/**
 * Builds the body of a batch's reply while its results arrive. The largest body has tens of megabytes. It is kept in
 * buffers, because the garbage collector would stop the thread to copy strings.
 */
import { batchLimits } from "../../http/request/limits.ts";

export class BatchReply {
  /** The reply's body, as a list of buffers (usually few). It is complete once every order has its result. */
  readonly parts: Buffer[] = [];
  /** The JSON results that are not yet copied into a buffer, indexed by the order's place in the batch. */
  readonly #texts: (string | undefined)[];
  /** The results from index `#from` up to, but not including, `#to` have arrived, and will go into the next buffer. */
  #from = 0;
  #to = 0;
  #characters = 0;

  constructor(orders: number) {
    this.#texts = new Array(orders);
  }

  /** Sets the JSON of one order's result. Results may come in any order. */
  set(place: number, json: string): void {
    const texts = this.#texts;
    texts[place] = json;
    for (let text = texts[this.#to]; text !== undefined; text = texts[this.#to]) {
      this.#to++;
      this.#characters += text.length;
      if (this.#to === texts.length || this.#characters >= batchLimits.replyPartCharacters) this.#endPart();
    }
  }

  #endPart(): void {
    const start = this.#from === 0 ? '{"data":[' : ",";
    const end = this.#to === this.#texts.length ? "]}" : "";
    this.parts.push(Buffer.from(start + this.#texts.slice(this.#from, this.#to).join(",") + end));
    this.#texts.fill(undefined, this.#from, this.#to);
    this.#from = this.#to;
    this.#characters = 0;
  }
}
