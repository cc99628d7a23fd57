/**
 * An import's job says what the uploaded file is for, such as a delivery or a stock count. It is built from the
 * request's parameters. Every stage uses it to decide which findings (reports about the file) stop the import.
 *
 *     the request has          kind                        the import
 *     job=edit, or nothing     edit                        adds and updates items
 *     job=receive              receive                     adds the file's units to the stock
 *     job=count                count                       replaces the stock
 *     delivery, and no job     receive-without-questions   like `receive`, but warns or refuses instead of asking
 *     setStock, and no job     edit-and-set-stock          like `edit`, and also replaces the stock
 *     a table of parcels       track                       records that the parcels are shipped
 */
import { present } from "../../../lib/assert.ts";
import type { Finding } from "./finding.ts";
import { type FindingCode, findingCodes, type JobKind, type Verdicts } from "./finding-codes.ts";

/** The user's answers to the import's questions. Each is sent as `ID=VALUE`, and stored here by its `ID`. */
export type Answers = ReadonlyMap<string, string>;

export interface Job {
  readonly kind: JobKind | "receive-without-questions" | "edit-and-set-stock";
  /**
   * Whether the request can answer questions. A request to import items can do so only if it has the parameter `job`.
   */
  readonly canAnswer: boolean;
  /** Whether the request has the parameter `ask`, which turns on the questions that `findingCodes` marks "may ask". */
  readonly includesOptionalQuestions?: boolean;
  readonly answers: Answers;
}

/** The column of `findingCodes` that applies to the job. */
export function baseKindOf({ kind }: Job): JobKind {
  if (kind === "receive-without-questions") return "receive";
  return kind === "edit-and-set-stock" ? "count" : kind;
}

export const addsToStock = (job: Job): boolean => baseKindOf(job) === "receive";
export const replacesStock = (job: Job): boolean => baseKindOf(job) === "count";
/** Whether the import leaves names, prices and all other fields alone. */
export const changesOnlyStock = (job: Job): boolean => addsToStock(job) || job.kind === "count";
/** These two jobs choose their columns by contents as well as headings, and ask if in doubt. */
export const isReceiveOrCount = ({ kind }: Job): boolean => kind === "receive" || kind === "count";

/** Whether a finding with this code stops the import. One that does not is reported as a warning. */
export function stopsImport(job: Job, code: FindingCode): boolean {
  const [verdictByKind]: readonly [Verdicts, string] = findingCodes[code];
  const verdict = present(verdictByKind[baseKindOf(job)], `a verdict on ${code} in ${job.kind}`);
  if (verdict === "asks") return job.canAnswer;
  if (verdict === "may ask") return job.canAnswer && job.includesOptionalQuestions === true;
  return verdict === "refuses";
}

/** Returns the questions that are still open: none of their choices is among the job's answers. */
export function unanswered({ answers }: Job, questions: readonly (Finding | undefined)[]): Finding[] {
  const given = Array.from(answers, (pair) => pair.join("="));
  return questions.flatMap((question) => {
    const isAnswered = question?.details.choices?.some(({ answer }) => given.includes(answer));
    return !question || isAnswered ? [] : question;
  });
}
