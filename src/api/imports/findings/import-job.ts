/** Checks the parameters that say what a file is for, and the answers to the questions about it. */
import { withOnlyDeliveryColumns } from "../interpret/columns/delivery-columns.ts";
import { columnOptionName, type UserColumnMapping } from "../interpret/columns/user-column-mapping.ts";
import type { Answers } from "../interpret/stock-doubts.ts";
import { quoteCellText } from "./quote-cell-text.ts";

export const importJobs = ["edit", "receive", "count"] as const;

export type ImportJob = (typeof importJobs)[number];

interface JobParameters {
  readonly job?: ImportJob;
  readonly answer?: Answers;
  readonly setStock?: boolean;
  readonly delivery?: string;
  readonly column?: UserColumnMapping;
}

/** Returns an error message if the other parameters contradict the job. */
export function jobProblem({ job, answer, setStock, delivery, column }: JobParameters): string | undefined {
  if (job === undefined) return answer && "answer needs a job: add job=edit, job=receive or job=count";
  if (setStock) return "setStock cannot be combined with job: to replace the stock, use job=count alone";
  if (job === "receive" && delivery === undefined)
    return "job=receive needs delivery=NAME, such as the note's number, so that a repetition adds nothing";
  if (job !== "receive" && delivery !== undefined)
    return `delivery cannot be combined with job=${job}: to add the units to the stock, use job=receive`;
  if (job === "edit" || column === undefined) return undefined;
  const read = withOnlyDeliveryColumns(column);
  const [unread] = [...column].find(([name, heading]) => read.get(name) !== heading) ?? [];
  return (
    unread &&
    `column names the ${columnOptionName(unread)}, but a delivery or count changes only stock: leave it out`
  );
}

/** Parses answers of the form `ID=VALUE`. On failure, returns the end of a sentence about the parameter. */
export function parseAnswers(given: readonly string[]): Answers | string {
  const answers = new Map<string, string>();
  for (const answer of given) {
    const [, id, value] = /^(hidden|quantity|units|job|item|rows|rows-\d+)=(.+)$/s.exec(answer) ?? [];
    if (id === undefined || value === undefined)
      return `must be one of a question's choices, such as "quantity=Ship Qty"; got ${quoteCellText(answer)}`;
    if ((answers.get(id) ?? value) !== value) return `has two values for "${id}", and needs only one`;
    answers.set(id, value);
  }
  return answers;
}
