/**
 * The state of the back office's import screens: the query parameters that the user has set for a file, and the
 * questions that the market has asked about the file, with the user's answers. The market does not repeat an answered
 * question. This state keeps such questions, so that the user can see and change the answers.
 */

import type { components } from "../../client/api.generated.ts";

export type Remedy = components["schemas"]["Remedy"];
export type ColumnTable = Omit<components["schemas"]["ColumnTable"], "missing">;
export type ShownColumn = ColumnTable["columns"][number];

/** A problem or a warning about the file. */
export interface Finding {
  readonly line?: number | undefined;
  readonly code?: string;
  /** The values that the finding is about, such as an item's name. */
  readonly facts?: Readonly<Record<string, unknown>>;
  /** The sentence as worded for the browser. */
  readonly text?: string;
  /** The sentence as worded for the command line. A problem has it in `problem`, and a warning in `warning`. */
  readonly problem?: string;
  readonly warning?: string;
  /** Headings of the file, from which the user may choose a column. */
  readonly headings?: readonly string[];
  readonly remedies?: readonly Remedy[];
}

export interface Question extends Finding {
  /** The subject of its answers (see `subjectOf`), such as "answer item". */
  readonly id: string;
  /** The chosen answer as it is sent, such as `item=SKU`. */
  readonly answer?: string | undefined;
}

/** Returns the table of a question about the columns, or `undefined` for any other finding. */
export const columnTableOf = ({ code, facts }: Finding): ColumnTable | undefined =>
  code === "which-columns" ? (facts as ColumnTable | undefined) : undefined;

/** Everything that the user has entered for one file. */
export interface ImportInputs {
  /** The columns as the market last showed them. They stay while the next preview loads, so that no menu moves. */
  readonly table?: ColumnTable | undefined;
  readonly parameters: readonly (readonly [name: string, value: string])[];
  readonly questions: readonly Question[];
  /** Set while the columns are read as the user chose for an earlier file. */
  readonly isRemembered?: boolean;
  /** The last preview that was refused as outdated, and the lines whose items had changed since it. */
  readonly outdated?:
    | { readonly previewId: string | undefined; readonly lines: readonly number[] }
    | undefined;
}

/** What the user has said about a file's columns: the values of `column`, and the answer about its line of headings. */
export interface Mapping {
  readonly columns: readonly string[];
  readonly headings?: string | undefined;
}

const headingsQuestionId = "answer headings";

/** Returns `undefined` if the user has chosen no column. */
export function mappingOf(inputs: ImportInputs): Mapping | undefined {
  const columns = queryOf(inputs).getAll("column");
  const headings = inputs.questions.find(({ id }) => id === headingsQuestionId)?.answer;
  return columns.length > 0 ? { columns, headings } : undefined;
}

/** Applies an earlier file's mapping, unless the user has chosen a column of this one. */
export function withMapping(inputs: ImportInputs, mapping: Mapping | undefined): ImportInputs {
  if (mapping === undefined || mappingOf(inputs)) return inputs;
  const chosen = mapping.columns.reduce((all, value) => withParameter(all, "column", value), inputs);
  const questions = chosen.questions.map((each) =>
    each.id === headingsQuestionId ? { ...each, answer: each.answer ?? mapping.headings } : each,
  );
  return { ...chosen, questions, isRemembered: true };
}

/** In an edit, these fields only find an existing item, or concern its stock, which the edit keeps. */
const passiveFieldPattern = /^(?:sku|name|currency|location|bin|quantity)\b/;

/** Whether an edit reads a column that could change an existing item. */
export const readsEditableColumn = ({ columns }: ColumnTable): boolean =>
  columns.some(({ field }) => field !== undefined && !passiveFieldPattern.test(field));

/** Records which lines a refusal of the preview `previewId` names as changed. */
export function withRefusal(
  inputs: ImportInputs,
  previewId: string | undefined,
  problems: readonly Finding[],
): ImportInputs {
  const { lines } = problems.find(({ code }) => code === "outdated-preview")?.facts ?? {};
  return { ...inputs, outdated: Array.isArray(lines) ? { previewId, lines: lines.map(Number) } : undefined };
}

/**
 * Returns the possible answers to a finding, or an empty list if the finding is not a question. An answer is a remedy
 * that sets the parameter `answer` to a value such as `item=SKU`. The part before `=` names the question.
 */
export const answersOf = ({ remedies = [] }: Finding): readonly Remedy[] =>
  remedies.filter(({ parameter }) => parameter === "answer");

/**
 * Names what a parameter decides, so that a new value replaces only the value about the same subject. For example,
 * `column` with the value `price=Cost` has the subject "column price", and `sheet` always has the subject "sheet".
 */
function subjectOf(parameter: string, value = ""): string {
  const [key = ""] = value.split("=");
  // In `moved@3fa9c1d2=counted`, the part after `@` binds the answer to what was asked. The question is the same.
  if (parameter === "answer") return `answer ${key.split("@")[0]}`;
  // `newLocation` says that the file's location `key` is new, and `sameLocation` says that the market already has it.
  // The two parameters contradict each other, so they share one subject.
  if (parameter === "newLocation" || parameter === "sameLocation") return `location ${key}`;
  // Several columns can have one of these fields.
  if (parameter === "column" && /^(?:ignore|options|bin)=/.test(value)) return `column ${value}`;
  return parameter === "column" ? `column ${key}` : parameter;
}

/** Splits a value of the parameter `column`, such as `price=Cost`. A heading that the table knows becomes its number. */
function splitColumnValue({ table }: ImportInputs, value: string): readonly [field: string, column: string] {
  const [field = "", column = ""] = value.split(/=(.*)/s);
  const named = /\D/.test(column) ? table?.columns.find(({ heading }) => heading === column) : undefined;
  return [field, `${named?.number ?? column}`];
}

/** The field that the user has chosen for a column, which may be "ignore". */
export const chosenField = (inputs: ImportInputs, { number }: ShownColumn): string | undefined =>
  inputs.parameters
    .flatMap(([name, value]) => (name === "column" ? [splitColumnValue(inputs, value)] : []))
    .find(([, column]) => column === `${number}`)?.[0];

/**
 * Sets a parameter, and removes any earlier one about the same subject. If `value` is absent, all values of the
 * parameter are removed. If the parameter changes how the file is read, the outdated answers are dropped too.
 */
export function withParameter(inputs: ImportInputs, parameter: string, value?: string): ImportInputs {
  const columnOf = (columnValue = ""): string => splitColumnValue(inputs, columnValue)[1];
  const isReplaced = ([oldParameter, oldValue]: readonly [string, string]): boolean => {
    if (subjectOf(oldParameter, oldValue) === subjectOf(parameter, value)) return true;
    if (oldParameter !== parameter) return parameter === "sheet" && oldParameter === "column";
    // One column cannot be read as two fields, so `column=price=Cost` replaces `column=quantity=Cost`.
    const isSameColumn =
      parameter === "column" && columnOf(value) !== "" && columnOf(value) === columnOf(oldValue);
    return value === undefined || isSameColumn;
  };
  const kept = inputs.parameters.filter((each) => !isReplaced(each));
  // Another choice of columns outdates the answers about rows, but not those about the file as a whole.
  const staysValid = ({ id }: Question): boolean =>
    parameter === "column"
      ? /^answer (?:hidden|headings|job)/.test(id)
      : !["sheet", "decimal", "encoding"].includes(parameter);
  return {
    table: parameter === "sheet" ? undefined : inputs.table,
    parameters: value === undefined ? kept : [...kept, [parameter, value]],
    questions: inputs.questions.filter(staysValid),
    isRemembered: inputs.isRemembered === true && !["sheet", "column"].includes(parameter),
    outdated: parameter === "sheet" ? undefined : inputs.outdated,
  };
}

/** The query parameters that say what the user has entered. */
export function queryOf({ parameters, questions }: ImportInputs): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, value] of parameters) query.append(name, value);
  for (const { answer } of questions) if (answer) query.append("answer", answer);
  return query;
}

/**
 * Updates the questions after a preview, which is a trial run of the import. The questions among the preview's
 * `problems` replace the unanswered ones. Answered questions stay, in their order. `read` has the preview's columns.
 */
export function withAskedQuestions(
  inputs: ImportInputs,
  problems: readonly Finding[],
  read?: ColumnTable,
): ImportInputs {
  const table = problems.map(columnTableOf).find(Boolean) ?? read ?? inputs.table;
  const asked = problems.flatMap((problem) => {
    const [first] = answersOf(problem);
    return first === undefined ? [] : { ...problem, id: subjectOf("answer", first.value) };
  });
  const kept = inputs.questions.filter(({ id, answer }) => answer || asked.some((each) => each.id === id));
  // A question that is asked again keeps its position, but loses its answer.
  const byId = new Map([...kept, ...asked].map((each) => [each.id, each]));
  return { ...inputs, table, questions: [...byId.values()] };
}

/**
 * Records the answer to the question at `index`. If that question already had an answer, the later questions are
 * dropped, because they may depend on the old answer.
 */
export function withAnswer(inputs: ImportInputs, index: number, answer: string): ImportInputs {
  const { questions } = inputs;
  const kept = questions[index]?.answer ? questions.slice(0, index + 1) : questions;
  return { ...inputs, questions: kept.map((each, i) => (i === index ? { ...each, answer } : each)) };
}
