/** Collects the warnings about a file's rows. One that occurs in many rows is reported once, with their lines. */

import { Finding, phrase } from "./finding.ts";

/** Records a warning about the row that is being read. Equal warnings of several rows are reported together. */
export type AddRowWarning = (warning: Finding) => void;

const listedLinesMax = 10;

/** The lines that share a finding. It keeps only the first few. */
export class LineList {
  readonly first: number[] = [];
  #count = 0;
  #last = 0;

  add(line: number): void {
    if (line === this.#last) return;
    this.#last = line;
    if (++this.#count <= listedLinesMax) this.first.push(line);
  }

  /** Words all lines but the first, as in `lines 4, 7 and 12 more`. Empty if there are none. */
  get others(): string {
    const others = this.first.slice(1);
    const more = this.#count > listedLinesMax ? ` and ${this.#count - listedLinesMax} more` : "";
    return others.length === 0 ? "" : `${others.length === 1 ? "line" : "lines"} ${others.join(", ")}${more}`;
  }
}

export class WarningCollector {
  readonly #byMessage = new Map<string, { warning: Finding; lines: LineList }>();

  add(line: number, warning: Finding): void {
    const cause = this.#byMessage.get(warning.words.message) ?? { warning, lines: new LineList() };
    this.#byMessage.set(warning.words.message, cause);
    cause.lines.add(line);
  }

  warnings(): readonly Finding[] {
    return Array.from(this.#byMessage.values(), ({ warning, lines: { first, others } }) => {
      if (others === "") return warning.at(first[0]);
      const list = { ...phrase`${others}`, facts: { lines: first.map(String) } };
      return new Finding(warning.code, phrase`${warning.words} Also in ${list}.`, { line: first[0] });
    });
  }
}
