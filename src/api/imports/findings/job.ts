/** The job is the one value that tells every stage what a file is for, and which findings stop its import. */
import { present } from "../../../lib/assert.ts";
import type { Finding } from "./finding.ts";
import { type FindingCode, findingCodes, type JobKind, type Verdicts } from "./finding-codes.ts";

/** The user's answers: the `VALUE` of each `ID=VALUE`, by its `ID`. */
export type Answers = ReadonlyMap<string, string>;

export interface Job {
  readonly kind: JobKind;
  /** False if the request only implies the kind, by `delivery`, by `setStock` or by neither. */
  readonly isNamed: boolean;
  /** Whether the request has opted in to the questions that Bazaar `may ask`. */
  readonly asksAll?: boolean;
  /** The questions that a parameter or a setting of their own turns on or off. */
  readonly asks?: Readonly<Partial<Record<FindingCode, boolean>>>;
  readonly answers: Answers;
}

/** Whether the job is a named delivery or count. Its file's rows, and not its headings alone, decide how it is read. */
export const isStockJob = ({ kind, isNamed }: Job): boolean =>
  isNamed && (kind === "receive" || kind === "count");

/** Whether the job edits the items and also replaces their stock, as the parameter `setStock` requests. */
export const isEditWithCount = ({ kind, isNamed }: Job): boolean => kind === "count" && !isNamed;

/** Whether a finding with this code is a problem in this job. Otherwise it is a warning. */
export function stopsImport(job: Job, code: FindingCode): boolean {
  const verdicts: Verdicts = findingCodes[code][0];
  const verdict = present(verdicts[job.kind], `a verdict on ${code} in ${job.kind}`);
  if (verdict === "asks") return job.asks?.[code] ?? job.isNamed;
  return verdict === "may ask" ? job.isNamed && job.asksAll === true : verdict === "refuses";
}

/** Returns the questions for which the job has none of their choices as an answer. */
export function unanswered({ answers }: Job, questions: readonly (Finding | undefined)[]): Finding[] {
  const given = Array.from(answers, (pair) => pair.join("="));
  return questions.flatMap((one) =>
    !one || one.details.choices?.some(({ answer }) => given.includes(answer)) ? [] : one,
  );
}
