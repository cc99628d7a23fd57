/**
 * What a person has said about a file: the parameters that they have set, and their answers. The market no longer sends
 * a question once it is answered, so the screen keeps it, to let the user see and change the answer.
 */
import { userFacingErrorMessage } from "./error-message.ts";

/** Send the file again with `parameter=value`, or without the parameter. With `input`, the person completes the value. */
export interface Remedy {
  readonly label: string;
  readonly parameter: string;
  readonly value?: string | undefined;
  readonly input?: string;
  readonly units?: number;
}

/** A problem or a warning. A reply of version 0.9 or older has `choices` in place of `remedies`, and no `text`. */
export interface Finding {
  readonly line?: number | undefined;
  readonly code?: string;
  readonly facts?: Readonly<Record<string, unknown>>;
  readonly text?: string;
  readonly problem?: string;
  readonly warning?: string;
  readonly headings?: readonly string[];
  readonly remedies?: readonly Remedy[];
  readonly choices?: readonly { readonly answer: string; readonly label: string; readonly units?: number }[];
}

export interface Question extends Finding {
  readonly id: string;
  readonly answer?: string | undefined;
}

export interface FileChoices {
  readonly parameters: readonly (readonly [name: string, value: string])[];
  readonly questions: readonly Question[];
}

/** The words of a finding for staff. A refusal by the market is worded as it is in the office's forms. */
export function findingText({ code, facts = {}, text, problem, warning }: Finding): string {
  const message = text ?? problem ?? warning ?? "";
  // The forms' wording of `stock-changed` is about a dialog, whereas an import has its own.
  const isRefusal = code === "market-refusal" && facts.reason !== "stock-changed";
  return isRefusal ? userFacingErrorMessage({ ...facts, message }) : message;
}

/** The remedies of a finding that answer a question. Each has a value of the form `ID=VALUE`. */
export const answersOf = ({ remedies, choices = [] }: Finding): readonly Remedy[] =>
  remedies?.filter(({ parameter }) => parameter === "answer") ??
  choices.map(({ answer, ...choice }) => ({ ...choice, parameter: "answer", value: answer }));

/** Names what a parameter decides. Some parameters repeat, once for each question, column or location. */
function subjectOf(parameter: string, value = ""): string {
  const [name] = value.split("=");
  if (parameter === "newLocation" || parameter === "sameLocation") return `location ${name}`;
  return parameter === "answer" || parameter === "column" ? `${parameter} ${name}` : parameter;
}

/** Sets a parameter in place of the one that decided the same, or removes it if `value` is absent. */
export function withParameter(choices: FileChoices, parameter: string, value?: string): FileChoices {
  const heading = (text = ""): string => text.slice(text.indexOf("=") + 1);
  const isReplaced = ([name, earlier]: readonly [string, string]): boolean =>
    subjectOf(name, earlier) === subjectOf(parameter, value) ||
    (name === parameter && value === undefined) ||
    (name === parameter && name === "column" && heading(value) !== "" && heading(value) === heading(earlier));
  const kept = choices.parameters.filter((each) => !isReplaced(each));
  // These parameters change the headings and numbers that the answers were about.
  const outdatesAnswers = ["column", "sheet", "decimal", "encoding"].includes(parameter);
  // Another column of skus changes the rows' items, but not which column has their units.
  const staysValid = ({ id }: Question): boolean =>
    parameter === "column" && value?.startsWith("sku=") === true && id === "answer quantity";
  return {
    parameters: value === undefined ? kept : [...kept, [parameter, value]],
    questions: outdatesAnswers ? choices.questions.filter(staysValid) : choices.questions,
  };
}

/** Replaces the open questions by those among a preview's `problems`. Questions keep their order. */
export function withAsked(choices: FileChoices, problems: readonly Finding[]): FileChoices {
  const asked = problems.flatMap((problem) => {
    const [first] = answersOf(problem);
    return first === undefined ? [] : { ...problem, id: subjectOf("answer", first.value) };
  });
  const kept = choices.questions.filter(({ id, answer }) => answer || asked.some((each) => each.id === id));
  return { ...choices, questions: [...new Map([...kept, ...asked].map((each) => [each.id, each])).values()] };
}

/** Records an answer. Changing one drops the later questions, because they may depend on it. */
export function withAnswer(choices: FileChoices, index: number, answer: string): FileChoices {
  const { questions } = choices;
  const kept = questions[index]?.answer ? questions.slice(0, index + 1) : questions;
  return { ...choices, questions: kept.map((each, i) => (i === index ? { ...each, answer } : each)) };
}
