/**
 * The jobs of an import, and the questions that its previews have asked. The market no longer sends a question once it
 * is answered, so the screen keeps it, to let the user see and change the answer.
 */

export const importJobLabels = {
  edit: "Edit items",
  receive: "Receive a delivery",
  count: "Count the stock",
} as const;

export type ImportJob = keyof typeof importJobLabels;

/** A problem of a file. It is a question if it has choices, each with an answer of the form `ID=VALUE`. */
export interface ImportProblem {
  readonly problem: string;
  readonly line?: number;
  readonly headings?: readonly string[];
  readonly choices?: readonly { readonly answer: string; readonly label: string; readonly units?: number }[];
}

export interface ImportQuestion extends ImportProblem {
  readonly id: string;
  readonly answer?: string;
}

/** Replaces the open questions by those among a preview's `problems`. Questions keep their order. */
export function withAsked(
  questions: readonly ImportQuestion[],
  problems: readonly ImportProblem[],
): readonly ImportQuestion[] {
  const asked = problems.flatMap((problem) => {
    const id = problem.choices?.[0]?.answer.split("=")[0];
    return id === undefined ? [] : { ...problem, id };
  });
  const kept = questions.filter(({ id, answer }) => answer || asked.some((each) => each.id === id));
  return [...new Map([...kept, ...asked].map((each) => [each.id, each])).values()];
}

/** Records an answer. Changing one drops the later questions, because they may depend on it. */
export function withAnswer(
  questions: readonly ImportQuestion[],
  index: number,
  answer: string,
): readonly ImportQuestion[] {
  const kept = questions[index]?.answer ? questions.slice(0, index + 1) : questions;
  return kept.map((each, i) => (i === index ? { ...each, answer } : each));
}
