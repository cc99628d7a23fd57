/**
 * Collects the warnings about an imported file's rows, such as a shortened title. A warning that occurs in many rows is
 * reported once, with their line numbers.
 */
import { Finding, phrase } from "./finding.ts";

/** Records a warning about the row that is being read. Equal warnings of several rows are reported together. */
export type AddRowWarning = (warning: Finding) => void;

const listedLinesMax = 10;

export class WarningCollector {
  /**
   * The distinct warnings, by message. `count` counts all lines with the warning, and `lines` has the first few.
   * `lastLine` prevents counting a line twice if its row reports the same warning again.
   */
  readonly #causes = new Map<
    string,
    { warning: Finding; lines: number[]; count: number; lastLine: number }
  >();

  add(line: number, warning: Finding): void {
    const cause = this.#causes.get(warning.words.message) ?? { warning, lines: [], count: 0, lastLine: 0 };
    this.#causes.set(warning.words.message, cause);
    if (cause.lastLine === line) return;
    cause.lastLine = line;
    if (++cause.count <= listedLinesMax) cause.lines.push(line);
  }

  /** Returns one warning for each cause, with the first line on which it occurred. */
  warnings(): readonly Finding[] {
    return Array.from(this.#causes.values(), ({ warning, lines, count }) => {
      const [line = 0, ...others] = lines;
      if (others.length === 0) return warning.at(line);
      const more = count > lines.length ? ` and ${count - lines.length} more` : "";
      const words = phrase`${warning.words} Also in ${others.length === 1 ? "line" : "lines"} ${others.join(", ")}${more}.`;
      return new Finding(
        warning.code,
        { ...words, facts: { ...words.facts, lines: lines.map(String) } },
        { line },
      );
    });
  }
}
