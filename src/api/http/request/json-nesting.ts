/**
 * Finds out how deep JSON nests, before it is parsed and while it still arrives. For 4 MiB of brackets the
 * parser takes about 0.4 s and, for a moment, 250 MiB, far more than for any other body of that size. A few
 * such bodies per second would block a front-end.
 */

const quote = 0x22;
const backslash = 0x5c;
/** `[` and `{`, `]` and `}` differ in this bit only. */
const braceBit = 0x20;
const openingBrace = 0x7b;
const closingBrace = 0x7d;
const comma = 0x2c;

/** The depth of the members of `{"orders":[…]}`. */
const memberDepth = 2;

/** Checks the nesting depth of one JSON text, which may arrive in pieces. */
export class JsonNesting {
  /** Where a batch's list can be cut: the last comma between members that was read. 0: there was none. */
  lastMemberComma = 0;
  readonly #limit: number;
  #depth = 0;
  #inText = false;
  /** The offset up to which the text was scanned. An escaped character is skipped even if it has not arrived yet. */
  #read = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /**
   * Whether lists and objects nest deeper than the limit. If the text is not JSON, the result means nothing.
   * `bytes`: the text from its beginning, as far as it has arrived; only the new part is read.
   */
  exceedsLimit(bytes: Uint8Array): boolean {
    let depth = this.#depth;
    let inText = this.#inText;
    let i = this.#read;
    for (; i < bytes.length && depth <= this.#limit; i++) {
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
      } else if (byte === comma && depth === memberDepth) {
        this.lastMemberComma = i;
      }
    }
    this.#depth = depth;
    this.#inText = inText;
    this.#read = i;
    return depth > this.#limit;
  }
}
