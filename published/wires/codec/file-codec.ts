/** Converts between a server's orders or items and the text of its file. It does no I/O. */
import * as v from "valibot";
import { extrasOf } from "./extras.ts";
import { type Fields, fill, fillText, match, type Notation, tryParseJson } from "./template.ts";
import type { FileLayout } from "./wire.ts";

export interface FileContent<Row> {
  readonly rows: readonly Row[];
  /** How many lines or records cannot be read, such as one that a kill has torn. */
  readonly unreadable: number;
}

export function createFileCodec<Row extends Fields>(
  { name, header, record }: FileLayout,
  schema: v.GenericSchema<unknown, Row>,
  notation: Notation,
  id = 0,
) {
  /** A row's extras (extras.ts) follow a tab, as a URL's query. The documents' own clients cause none. */
  function writeLine(row: Row): string {
    if (typeof record !== "string") return JSON.stringify(fill(record, row, notation));
    const line = fillText(record, row, notation);
    const extras = extrasOf(row, readLine(line)) as Record<string, string> | undefined;
    return extras === undefined ? line : `${line}\t${new URLSearchParams(extras).toString()}`;
  }

  /** Keeps the values that are valid rows. */
  function check(values: readonly unknown[]): FileContent<Row> {
    const rows = values
      .map((value) => v.safeParse(schema, value))
      .flatMap((one) => (one.success ? [one.output] : []));
    return { rows, unreadable: values.length - rows.length };
  }

  function readLine(line: string): Row | undefined {
    const [plain, query] = line.split("\t");
    const fields = match(record, plain?.trimEnd(), notation);
    const extras = [...new URLSearchParams(query)].map(([key, value]) => [
      key,
      ["name", "side", "reference", "topic"].includes(key) ? value : Number(value),
    ]);
    return check([fields && { ...fields, ...Object.fromEntries(extras) }]).rows[0];
  }

  return {
    check,
    writeLine,
    name: name(id),

    write(rows: readonly Row[]): string {
      const lines = rows.map((row) => writeLine(row));
      if (typeof record !== "string") return `[\n${lines.join(",\n")}\n]\n`;
      return [...(header === undefined ? [] : [header]), ...lines, ""].join("\n");
    },

    read(text: string): FileContent<Row> {
      const content = text.replace(/^\uFEFF/, "");
      if (content.trim() === "") return { rows: [], unreadable: 0 };
      if (typeof record !== "string")
        return check([tryParseJson(content)].flat().map((one) => match(record, one, notation)));
      const lines = content.split(/\r?\n/).filter((line) => line !== "" && line !== header);
      return check(lines.map((line) => readLine(line)));
    },
  };
}
export type FileCodec<Row extends Fields> = ReturnType<typeof createFileCodec<Row>>;
