/** Checks the parameters that say what a file is for, and the answers to the questions about it. */
import { quoteCellText } from "./quote-cell-text.ts";

/** The user's answers, keyed by the id of their question. */
export type Answers = ReadonlyMap<string, string>;

/** Parses answers of the form `ID=VALUE`. On failure, returns the end of a sentence about the parameter. */
export function parseAnswers(given: readonly string[]): Answers | string {
  const answers = new Map<string, string>();
  for (const answer of given) {
    const [, id, value] = /^(hidden|quantity|job|item|rows|rows-\d+)=(.+)$/s.exec(answer) ?? [];
    if (id === undefined || value === undefined)
      return `must be one of a question's choices, such as "quantity=Ship Qty"; got ${quoteCellText(answer)}`;
    if ((answers.get(id) ?? value) !== value) return `has two values for "${id}", and needs only one`;
    answers.set(id, value);
  }
  return answers;
}
