/**
 * Prints the demo's output. A scene that was already shown for another published system is condensed to one line,
 * unless it fails.
 */
import { styleText } from "node:util";

export class Transcript {
  readonly coloured: boolean;
  readonly #write: (line: string) => void;
  readonly #shownScenes = new Set<string>();
  /**
   * Collects the output of a scene that is being summarised in one line. The output is printed only if the scene fails.
   */
  #bufferedLines: string[] | undefined;
  #heading = "";
  #lastLine = "";
  #metExpectationCount = 0;

  constructor(write: (line: string) => void, coloured: boolean) {
    this.#write = write;
    this.coloured = coloured;
  }

  /** The number of expectations that were met. */
  get metExpectationCount(): number {
    return this.#metExpectationCount;
  }

  styled(style: "bold" | "green" | "red", text: string): string {
    return this.coloured ? styleText(style, text, { validateStream: false }) : text;
  }

  /** Prints the lines, or buffers them during a condensed scene. Consecutive empty lines are collapsed into one. */
  add(...lines: readonly string[]): void {
    if (this.#bufferedLines !== undefined) this.#bufferedLines.push(...lines);
    else
      for (const line of lines) {
        if (line !== "" || this.#lastLine !== "") this.#write(line);
        this.#lastLine = line;
      }
  }

  beginScene(number: number, title: string, introduction: string): void {
    this.#bufferedLines = this.#shownScenes.has(title) ? [] : undefined;
    this.#shownScenes.add(title);
    this.#heading = `${number}. ${title}`;
    this.add("", this.styled("bold", `── ${this.#heading} `.padEnd(100, "─")), introduction, "");
  }

  endScene(): void {
    const wasBrief = this.#bufferedLines !== undefined;
    this.#bufferedLines = undefined;
    this.add(wasBrief ? `  ${this.styled("green", "✓")} ${this.#heading}` : "");
  }

  pass(statement: string): void {
    this.#metExpectationCount++;
    this.add(this.styled("green", `  ✓ ${statement}`), "");
  }

  fail(message: string): void {
    const withheld = this.#bufferedLines ?? [];
    this.#bufferedLines = undefined;
    this.add(...withheld, this.styled("red", `  ✗ ${message}`), "");
  }
}
