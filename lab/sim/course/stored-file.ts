/** A published server's file on the simulated disk, as the simulator's checks and the playground read it. */
import type { FileCodec } from "../../../published/wires/codec/file-codec.ts";
import type { Fields } from "../../../published/wires/codec/template.ts";
import { assert } from "../../../src/lib/assert.ts";
import { textAt } from "../modules/text-files.ts";

export const dataDirectory = (server: string): string => `/${server}`;

export function storedFile<Row extends Fields>(server: string, codec: FileCodec<Row>) {
  let knownText = "";
  let knownRows: readonly Row[] = [];
  const path = `${dataDirectory(server)}/${codec.name}`;

  return {
    path,

    /** Empty if there is no file. Only new text is decoded, because the playground asks for each picture. */
    get rows(): readonly Row[] {
      const text = textAt(path) ?? "";
      if (text === knownText) return knownRows;
      const isAppended = text.startsWith(knownText);
      const { rows, unreadable } = codec.read(isAppended ? text.slice(knownText.length) : text);
      assert(unreadable === 0, `all of ${path} is readable`);
      knownText = text;
      knownRows = isAppended ? [...knownRows, ...rows] : rows;
      return knownRows;
    },
  };
}
export type StoredFile<Row extends Fields> = ReturnType<typeof storedFile<Row>>;
