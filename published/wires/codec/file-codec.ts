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

export class FileCodec<Row extends Fields> {
  readonly name: string;
  readonly #layout: FileLayout;
  readonly #schema: v.GenericSchema<unknown, Row>;
  readonly #notation: Notation;

  constructor(layout: FileLayout, schema: v.GenericSchema<unknown, Row>, notation: Notation, id = 0) {
    this.name = layout.name(id);
    this.#layout = layout;
    this.#schema = schema;
    this.#notation = notation;
  }

  write(rows: readonly Row[]): string {
    const { header, record } = this.#layout;
    const lines = rows.map((row) => this.writeLine(row));
    if (typeof record !== "string") return `[\n${lines.join(",\n")}\n]\n`;
    return [...(header === undefined ? [] : [header]), ...lines, ""].join("\n");
  }

  /** A row's extras (extras.ts) follow a tab, as a URL's query. The documents' own clients cause none. */
  writeLine(row: Row): string {
    const { record } = this.#layout;
    if (typeof record !== "string") return JSON.stringify(fill(record, row, this.#notation));
    const line = fillText(record, row, this.#notation);
    const extras = extrasOf(row, this.#readLine(line)) as Record<string, string> | undefined;
    return extras === undefined ? line : `${line}\t${new URLSearchParams(extras).toString()}`;
  }

  read(text: string): FileContent<Row> {
    const { header, record } = this.#layout;
    const content = text.replace(/^\uFEFF/, "");
    if (content.trim() === "") return { rows: [], unreadable: 0 };
    if (typeof record !== "string")
      return this.check([tryParseJson(content)].flat().map((one) => match(record, one, this.#notation)));
    const lines = content.split(/\r?\n/).filter((line) => line !== "" && line !== header);
    return this.check(lines.map((line) => this.#readLine(line)));
  }

  /** Keeps the values that are valid rows. */
  check(values: readonly unknown[]): FileContent<Row> {
    const rows = values
      .map((value) => v.safeParse(this.#schema, value))
      .flatMap((one) => (one.success ? [one.output] : []));
    return { rows, unreadable: values.length - rows.length };
  }

  #readLine(line: string): Row | undefined {
    const [plain, query] = line.split("\t");
    const fields = match(this.#layout.record, plain?.trimEnd(), this.#notation);
    const extras = [...new URLSearchParams(query)].map(([key, value]) => [
      key,
      ["name", "side", "reference", "topic"].includes(key) ? value : Number(value),
    ]);
    return this.check([fields && { ...fields, ...Object.fromEntries(extras) }]).rows[0];
  }
}
