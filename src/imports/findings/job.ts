/** An import's job says what the uploaded file is for. */

import type { Finding } from "./finding.ts";
import type { JobKind } from "./finding-codes.ts";

/** The user's answers to the import's questions. Each is sent as `ID=VALUE`, and stored here by its `ID`. */
export type Answers = ReadonlyMap<string, string>;

export interface Job {
  /** `edit-and-set-stock` is an edit with `setStock`, which also replaces the stock. */
  readonly kind: JobKind | "edit-and-set-stock";
  readonly answers: Answers;
}

export const baseKindOf = ({ kind }: Job): JobKind => (kind === "edit-and-set-stock" ? "count" : kind);
export const addsToStock = (job: Job): boolean => baseKindOf(job) === "receive";
export const replacesStock = (job: Job): boolean => baseKindOf(job) === "count";
/** Whether the import leaves names, prices and all other fields alone. */
export const changesOnlyStock = ({ kind }: Job): boolean => kind === "receive" || kind === "count";

/** Returns the questions that are still open: none of their choices is among the job's answers. */
export function unanswered({ answers }: Job, questions: readonly (Finding | undefined)[]): Finding[] {
  const given = Array.from(answers, (pair) => pair.join("="));
  const isAnswered = ({ details }: Finding) => details.choices?.some(({ answer }) => given.includes(answer));
  return questions.flatMap((question) => (!question || isAnswered(question) ? [] : question));
}
