/** A published server's file on the simulated disk, as the simulator's checks and the playground read it. */
import type { FileCodec } from "../../../published/wires/codec/file-codec.ts";
import type { Fields } from "../../../published/wires/codec/template.ts";
import { assert } from "../../../src/lib/assert.ts";
import { textAt } from "../modules/text-files.ts";

export const dataDirectory = (server: string): string => `/${server}`;

export class StoredFile<Row extends Fields> {
  readonly path: string;
  readonly #codec: FileCodec<Row>;
  #text = "";
  #rows: readonly Row[] = [];

  constructor(server: string, codec: FileCodec<Row>) {
    this.path = `${dataDirectory(server)}/${codec.name}`;
    this.#codec = codec;
  }

  /** Empty if there is no file. Only new text is decoded, because the playground asks for each picture. */
  get rows(): readonly Row[] {
    const text = textAt(this.path) ?? "";
    if (text === this.#text) return this.#rows;
    const isAppended = text.startsWith(this.#text);
    const { rows, unreadable } = this.#codec.read(isAppended ? text.slice(this.#text.length) : text);
    assert(unreadable === 0, `all of ${this.path} is readable`);
    this.#text = text;
    this.#rows = isAppended ? [...this.#rows, ...rows] : rows;
    return this.#rows;
  }
}
