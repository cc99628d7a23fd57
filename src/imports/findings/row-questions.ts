/**
 * Collects the questions that rows raise. A question is asked once for all its rows, and names them. Each row can get
 * an answer of its own instead.
 *
 * Most answers say how to read the file, and hold whatever the market has. An answer about a row's `state` in the
 * market covers only what was asked, so its id ends with a digest of those rows and states:
 *
 *     variant=sku              all rows           moved@3fa9c1d2=counted      the rows that were asked about
 *     variant-7=sku            line 7             moved-7@90b1e4a7=counted    line 7, as it was then
 */

import { formatHash, HashSum, hash128 } from "../../lib/hash128.ts";
import { type ChoiceLabels, Finding, phrase, quoteCellText } from "./finding.ts";
import type { Answers } from "./job.ts";

interface AskedRow {
  readonly line: number;
  readonly name?: string;
  readonly sku?: string;
  readonly state?: readonly unknown[];
}

interface Question {
  readonly labels: ChoiceLabels;
  readonly word: () => Finding;
  readonly firstRows: AskedRow[];
  readonly states: HashSum;
  /** The id of the answer for all rows, if the user has given one. */
  readonly answerId: string | undefined;
  count: number;
  lastLine: number;
  isOpen?: boolean;
  /** Whether any row has several choices. `labels` has only those of the first row. */
  hasAlternatives?: boolean;
}

const namedRowsMax = 10;

/** Words the first of `count` rows, as in `"Cup" in line 3, "Mug" in line 4 and 12 more`. */
export function listRows(rows: readonly AskedRow[], count = rows.length): string {
  const listed = rows
    .slice(0, namedRowsMax)
    .map((row) => `${quoteCellText(nameOf(row))} in line ${row.line}`);
  return listed.join(", ") + (count > listed.length ? ` and ${count - listed.length} more` : "");
}

const nameOf = ({ name, sku }: AskedRow): string => name ?? sku ?? "";
const hashOf = ({ line, state }: AskedRow) => hash128(Buffer.from(JSON.stringify([line, state])));
const rowId = (id: string, row: AskedRow): string =>
  `${id}-${row.line}${row.state ? `@${formatHash(hashOf(row)).slice(0, 8)}` : ""}`;

export class RowQuestions {
  readonly #answers: Answers;
  readonly #questions = new Map<string, Question>();
  readonly #aboutOneRow = new Map<string, () => Finding>();

  constructor(answers: Answers) {
    this.#answers = answers;
  }

  /**
   * Returns the user's answer to the question `id`, or else records the question. `word` is called only for the first
   * row, after the last row has been read. A question without `labels` is answered by one of its remedies.
   */
  ask<Value extends string>(id: string, row: AskedRow, labels: ChoiceLabels<Value>, word: () => Finding) {
    const question = this.#questions.get(id) ?? this.#begin(id, row, labels, word);
    if (row.line !== question.lastLine) {
      question.lastLine = row.line;
      if (++question.count <= namedRowsMax) question.firstRows.push(row);
      if (row.state) question.states.add(hashOf(row));
      question.hasAlternatives ||= Object.keys(labels).length > 1;
    }
    const answer = this.#answers.get(rowId(id, row)) ?? this.#answers.get(question.answerId ?? "");
    question.isOpen ||= answer === undefined;
    if (answer === undefined) return undefined;
    // `each` is an answer that fits no row.
    return Object.hasOwn(labels, answer) ? (answer as Value) : this.askAlone(id, row, labels, word);
  }

  /** Like `ask`, but takes only the row's own answer. */
  askAlone<Value extends string>(
    id: string,
    row: AskedRow,
    labels: ChoiceLabels<Value>,
    word: () => Finding,
  ) {
    const own = rowId(id, row);
    const answer = this.#answers.get(own);
    if (answer !== undefined && Object.hasOwn(labels, answer)) return answer as Value;
    return void this.#aboutOneRow.set(own, () => word().at(row.line).asking(own, labels));
  }

  /** The latest answer is assumed to cover the rows, until `take` can check that. Skipping is safe for any row. */
  #begin(id: string, { state }: AskedRow, labels: ChoiceLabels, word: () => Finding): Question {
    const [answerId] =
      [...this.#answers].findLast(([one, value]) =>
        one === id ? !state || value === "skip" : one.startsWith(`${id}@`),
      ) ?? [];
    const question = { labels, word, answerId, firstRows: [], states: new HashSum(), count: 0, lastLine: 0 };
    this.#questions.set(id, question);
    return question;
  }

  /** Returns the open questions, and forgets all. */
  take(): Finding[] {
    const aboutAll = Array.from(this.#questions, ([id, question]) => this.#findingOf(id, question) ?? []);
    const aboutOne = Array.from(this.#aboutOneRow.values(), (word) => word());
    this.#questions.clear();
    this.#aboutOneRow.clear();
    return [...aboutAll.flat(), ...aboutOne];
  }

  #findingOf(id: string, question: Question): Finding | undefined {
    const { labels, word, firstRows, states, answerId = id, count, isOpen } = question;
    const asked = firstRows[0]?.state ? `${id}@${formatHash(states.value()).slice(0, 8)}` : id;
    const earlier = this.#answers.get(answerId);
    if (!isOpen && (answerId === id || answerId === asked || earlier === "each")) return undefined;
    const { code, words } = word();
    const facts = { rowNames: firstRows.map(nameOf), lines: firstRows.map(({ line }) => `${line}`) };
    const scope =
      count > 1
        ? { ...phrase` Your answer also holds for ${listRows(firstRows.slice(1), count - 1)}.`, facts }
        : "";
    const anew =
      earlier === undefined ? "" : " Your earlier answer does not cover these rows as they are now.";
    const each = count > 1 && question.hasAlternatives && { each: "Ask about each item" };
    const all = new Finding(code, phrase`${words}${scope}${anew}`, { line: firstRows[0]?.line });
    return all.asking(asked, { ...labels, ...each });
  }
}
