/** Collects the questions that rows raise. Each is asked once, and its answer holds for all rows that raise it. */

import { type Choice, Finding, phrase } from "../findings/finding.ts";
import type { Answers } from "../findings/job.ts";
import { LineList } from "../findings/warning-collector.ts";

/** Describes each possible answer to a person. */
type Labels<Value extends string> = Readonly<Record<Value, string | Omit<Choice, "answer">>>;

export class RowQuestions {
  readonly #answers: Answers;
  readonly #open = new Map<string, { labels: Labels<string>; word: () => Finding; lines: LineList }>();

  constructor(answers: Answers) {
    this.#answers = answers;
  }

  /**
   * Returns the user's answer to the question `id`, or else records the question. `word` is called only for the first
   * row, after the last row has been read. A question without `labels` is answered by one of its remedies.
   */
  ask<Value extends string>(
    id: string,
    line: number,
    labels: Labels<Value>,
    word: () => Finding,
  ): Value | undefined {
    const answer = this.#answers.get(id);
    if (answer !== undefined && Object.hasOwn(labels, answer)) return answer as Value;
    const question = this.#open.get(id) ?? { labels, word, lines: new LineList() };
    this.#open.set(id, question);
    question.lines.add(line);
    return undefined;
  }

  /** Returns the open questions, and forgets them. */
  take(): Finding[] {
    const questions = Array.from(this.#open, ([id, { labels, word, lines }]) => {
      const { code, words } = word();
      const choices = Object.entries(labels).map(([value, label]) => ({
        answer: `${id}=${value}`,
        ...(typeof label === "string" ? { label } : label),
      }));
      const all = lines.others ? phrase`${words} Your answer also holds for ${lines.others}.` : words;
      return new Finding(code, all, { line: lines.first[0], ...(choices.length > 0 && { choices }) });
    });
    this.#open.clear();
    return questions;
  }
}
