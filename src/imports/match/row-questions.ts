/** Collects the questions that rows raise. Each is asked once, and its answer holds for all rows that raise it. */

import { Finding, phrase } from "../findings/finding.ts";
import type { Answers } from "../findings/job.ts";

const listedLinesMax = 10;

interface OpenQuestion {
  readonly labels: Readonly<Record<string, string>>;
  readonly word: () => Finding;
  readonly lines: number[];
}

export class RowQuestions {
  readonly #answers: Answers;
  readonly #open = new Map<string, OpenQuestion>();

  constructor(answers: Answers) {
    this.#answers = answers;
  }

  /**
   * Returns the user's answer to the question `id`, or else records the question. `labels` describes each possible
   * answer. `word` words the question, and is called only for the first row, after the last row has been read.
   */
  ask<Value extends string>(
    id: string,
    line: number,
    labels: Readonly<Record<Value, string>>,
    word: () => Finding,
  ): Value | undefined {
    const answer = this.#answers.get(id);
    if (answer !== undefined && Object.hasOwn(labels, answer)) return answer as Value;
    const question = this.#open.get(id) ?? { labels, word, lines: [] };
    this.#open.set(id, question);
    question.lines.push(line);
    return undefined;
  }

  /** Returns the open questions, and forgets them. */
  take(): Finding[] {
    const questions = Array.from(this.#open, ([id, { labels, word, lines }]) => {
      const { code, words } = word();
      const [line, ...others] = new Set(lines);
      const more = others.length > listedLinesMax ? ` and ${others.length - listedLinesMax} more` : "";
      const otherLines = `${others.length === 1 ? "line" : "lines"} ${others.slice(0, listedLinesMax).join(", ")}${more}`;
      const choices = Object.entries(labels).map(([value, label]) => ({ answer: `${id}=${value}`, label }));
      const all = others.length > 0 ? phrase`${words} Your answer also holds for ${otherLines}.` : words;
      return new Finding(code, all, { line, ...(choices.length > 0 && { choices }) });
    });
    this.#open.clear();
    return questions;
  }
}
