/** Collects what an import skips, shortens or reinterprets, so that each cause is reported once. */

/** A warning about data that was imported, but perhaps not as the user intended. */
export interface FileWarning {
  /** Absent if the warning concerns the whole file. */
  readonly line?: number;
  /** The warning's text, in complete sentences. */
  readonly warning: string;
}

/** Records a warning about the row that is being read. Rows with the same `sentence` are reported together. */
export type AddRowWarning = (sentence: string) => void;

const listedLinesMax = 10;

export class WarningCollector {
  readonly #linesByWarning = new Map<string, { readonly lines: number[]; count: number; last: number }>();

  add(line: number, sentence: string): void {
    const cause = this.#linesByWarning.get(sentence) ?? { lines: [], count: 0, last: 0 };
    this.#linesByWarning.set(sentence, cause);
    if (cause.last === line) return;
    cause.last = line;
    if (++cause.count <= listedLinesMax) cause.lines.push(line);
  }

  /** Returns one warning for each cause, with the first line on which it occurred. */
  warnings(): readonly FileWarning[] {
    return Array.from(this.#linesByWarning, ([sentence, { lines, count }]) => {
      const [line = 0, ...others] = lines;
      const more = count > lines.length ? ` and ${count - lines.length} more` : "";
      const also = ` Also in ${others.length === 1 ? "line" : "lines"} ${others.join(", ")}${more}.`;
      return { line, warning: others.length === 0 ? sentence : sentence + also };
    });
  }
}
