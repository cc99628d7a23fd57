/**
 * Measures the nesting depth of a JSON text before it is parsed, even while it is still arriving. Parsing 4 MiB of
 * brackets takes about 0.4 s and, for a moment, 250 MiB, far more than any other body of that size. A few such bodies
 * per second would block a front-end.
 */

const quote = 0x22;
const backslash = 0x5c;
/** The only bit in which `[` differs from `{`, and `]` from `}`. */
const braceBit = 0x20;
const openingBrace = 0x7b;
const closingBrace = 0x7d;
const comma = 0x2c;

/** The nesting depth of the orders in a batch's body, `{"orders":[…]}`. */
const batchOrderDepth = 2;

/** Checks the nesting depth of one JSON text, which may arrive in pieces. */
export class JsonNestingChecker {
  /**
   * The byte offset of the last comma seen between two orders of a batch, where the list can be split. 0 if there was
   * none yet.
   */
  lastBatchCommaOffset = 0;
  readonly #maxDepth: number;
  #depth = 0;
  #isInString = false;
  /**
   * The byte offset at which scanning continues. If the text so far ends in a backslash, the offset already skips the
   * escaped character that has yet to arrive.
   */
  #scannedBytes = 0;

  constructor(limit: number) {
    this.#maxDepth = limit;
  }

  /**
   * Whether arrays and objects nest deeper than the limit. `bytes` is all of the text that has arrived so far, of which
   * only the new part is scanned. If the text is not JSON, the result is meaningless.
   */
  exceedsLimit(bytes: Uint8Array): boolean {
    let depth = this.#depth;
    let inText = this.#isInString;
    let i = this.#scannedBytes;
    for (; i < bytes.length && depth <= this.#maxDepth; i++) {
      const byte = bytes[i] as number;
      if (inText) {
        if (byte === backslash) i++;
        else if (byte === quote) inText = false;
      } else if (byte === quote) {
        inText = true;
      } else if ((byte | braceBit) === openingBrace) {
        depth++;
      } else if ((byte | braceBit) === closingBrace) {
        depth--;
      } else if (byte === comma && depth === batchOrderDepth) {
        this.lastBatchCommaOffset = i;
      }
    }
    this.#depth = depth;
    this.#isInString = inText;
    this.#scannedBytes = i;
    return depth > this.#maxDepth;
  }
}
