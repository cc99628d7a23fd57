/** Collects what an import skips, shortens or reinterprets, so that each cause is reported once. */
import { Finding, phrase } from "./finding.ts";

/** Records a warning about the row that is being read. Equal warnings of several rows are reported together. */
export type AddRowWarning = (warning: Finding) => void;

const listedLinesMax = 10;

export class WarningCollector {
  readonly #causes = new Map<string, { warning: Finding; lines: number[]; count: number; last: number }>();

  add(line: number, warning: Finding): void {
    const cause = this.#causes.get(warning.words.message) ?? { warning, lines: [], count: 0, last: 0 };
    this.#causes.set(warning.words.message, cause);
    if (cause.last === line) return;
    cause.last = line;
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
