/**
 * Prints the demo's output. A scene that was already shown for another published system is condensed to one line,
 * unless it fails.
 */
import { styleText } from "node:util";

export function createTranscript(write: (line: string) => void, coloured: boolean) {
  const shownScenes = new Set<string>();
  /**
   * Collects the output of a scene that is being summarised in one line. The output is printed only if the scene fails.
   */
  let bufferedLines: string[] | undefined;
  let heading = "";
  let lastLine = "";
  let metExpectationCount = 0;

  function styled(style: "bold" | "green" | "red", text: string): string {
    return coloured ? styleText(style, text, { validateStream: false }) : text;
  }

  /** Prints the lines, or buffers them during a condensed scene. Consecutive empty lines are collapsed into one. */
  function add(...lines: readonly string[]): void {
    if (bufferedLines !== undefined) bufferedLines.push(...lines);
    else
      for (const line of lines) {
        if (line !== "" || lastLine !== "") write(line);
        lastLine = line;
      }
  }

  return {
    add,
    styled,
    coloured,

    /** The number of expectations that were met. */
    get metExpectationCount(): number {
      return metExpectationCount;
    },

    beginScene(number: number, title: string, introduction: string): void {
      bufferedLines = shownScenes.has(title) ? [] : undefined;
      shownScenes.add(title);
      heading = `${number}. ${title}`;
      add("", styled("bold", `── ${heading} `.padEnd(100, "─")), introduction, "");
    },

    endScene(): void {
      const wasBrief = bufferedLines !== undefined;
      bufferedLines = undefined;
      add(wasBrief ? `  ${styled("green", "✓")} ${heading}` : "");
    },

    pass(statement: string): void {
      metExpectationCount++;
      add(styled("green", `  ✓ ${statement}`), "");
    },

    fail(message: string): void {
      const withheld = bufferedLines ?? [];
      bufferedLines = undefined;
      add(...withheld, styled("red", `  ✗ ${message}`), "");
    },
  };
}
export type Transcript = ReturnType<typeof createTranscript>;
