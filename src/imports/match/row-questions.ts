/** Collects the questions that rows raise. Each is asked once, and its answer holds for all rows that raise it. */

import { type ChoiceLabels, Finding, phrase } from "../findings/finding.ts";
import { LineList } from "../findings/finding-list.ts";
import type { Answers } from "../findings/job.ts";

export class RowQuestions {
  readonly #answers: Answers;
  readonly #open = new Map<string, { labels: ChoiceLabels; word: () => Finding; lines: LineList }>();

  constructor(answers: Answers) {
    this.#answers = answers;
  }

  /**
   * Returns the user's answer to the question `id`, or else records the question. `word` is called only for the first
   * row, after the last row has been read. A question without `labels` is answered by one of its remedies.
   */
  ask<Value extends string>(id: string, line: number, labels: ChoiceLabels<Value>, word: () => Finding) {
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
      const all = lines.others ? phrase`${words} Your answer also holds for ${lines.others}.` : words;
      return new Finding(code, all, { line: lines.first[0] }).asking(id, labels);
    });
    this.#open.clear();
    return questions;
  }
}
