/** Shows the questions, problems and warnings about a file. Every remedy of a finding is a control beside it. */
import type { ComponentChildren, JSX } from "preact";
import {
  answersOf,
  type Finding,
  findingText,
  type Question,
  type Remedy,
  withAnswer,
} from "../model/file-choices.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { Section, Select } from "../shared/parts.tsx";
import type { FilePreview } from "./file-preview.ts";
import { WhenLoaded } from "./pieces.tsx";

/** What the controls need: a way to carry out a remedy, and the values with which the user may complete one. */
export interface Controls {
  set(parameter: string, value?: string): void;
  readonly heading?: readonly string[];
  readonly location?: readonly string[];
}

const withLine = (finding: Finding): string =>
  (finding.line === undefined ? "" : `Line ${finding.line}: `) + findingText(finding);
const remedyLabel = ({ label, units }: Remedy): string =>
  units === undefined ? label : `${label}: ${plural(units, "unit")}`;

export function Remedies({ finding, controls }: { finding: Finding; controls: Controls }): JSX.Element {
  const control = (remedy: Remedy): JSX.Element => {
    const { label, parameter, value, input } = remedy;
    const complete = (rest: string): void => controls.set(parameter, (value ?? "") + rest);
    if (input === undefined)
      return (
        <button type="button" onClick={() => controls.set(parameter, value)}>
          {remedyLabel(remedy)}
        </button>
      );
    const offered = { heading: finding.headings ?? controls.heading, location: controls.location }[input];
    if (!offered?.length)
      return (
        <label>
          {label}
          <input onChange={(event) => complete(event.currentTarget.value)} />
        </label>
      );
    const options = offered.map((text) => [text, text] as const);
    return <Select label={label} value="" options={[["", "Choose …"], ...options]} choose={complete} />;
  };
  return <div class="remedies">{finding.remedies?.map(control)}</div>;
}

/** `count` includes the findings that the reply does not list. */
export function FindingList(props: {
  findings: readonly Finding[];
  count?: number;
  tone?: "bad";
  controls: Controls;
}): JSX.Element {
  const { findings, count = 0, tone, controls } = props;
  return (
    <ul class="remarks">
      {findings.map((finding) => (
        <li class={tone}>
          {withLine(finding)}
          <Remedies finding={finding} controls={controls} />
        </li>
      ))}
      {count > findings.length && <li>… and {formatInteger(count - findings.length)} more.</li>}
    </ul>
  );
}

/** Shows all answers at once, so that their totals can be compared. None is preselected. */
export function QuestionFields(props: {
  question: Question;
  choose(answer: string): void;
  children?: ComponentChildren;
}): JSX.Element {
  const { question, choose, children } = props;
  return (
    <fieldset class="question">
      <legend>{withLine(question)}</legend>
      {children}
      {answersOf(question).map(({ value = "", ...answer }) => (
        <label key={value}>
          <input
            type="radio"
            name={question.id}
            checked={value === question.answer}
            onChange={() => choose(value)}
          />
          {remedyLabel(answer)}
        </label>
      ))}
    </fieldset>
  );
}

/** The questions about a file. Once all are answered, it shows why the file is refused, or `children` show the plan. */
export function ReviewedFile<Plan>(props: {
  preview: FilePreview<Plan>;
  controls: Controls;
  children(plan: Plan): ComponentChildren;
}): JSX.Element {
  const { preview, controls, children } = props;
  const { questions } = preview.choices;
  const fields = questions.map((question, index) => {
    const remedies = question.remedies?.filter(({ parameter }) => parameter !== "answer") ?? [];
    const choose = (answer: string): void => preview.change((now) => withAnswer(now, index, answer));
    return (
      <QuestionFields key={question.id} question={question} choose={choose}>
        <Remedies finding={{ ...question, remedies }} controls={controls} />
      </QuestionFields>
    );
  });
  const refusal = (problems: readonly Finding[]): JSX.Element => (
    <Section title="Problems">
      <p role="alert">The file cannot be read until these problems are fixed.</p>
      <FindingList findings={problems} tone="bad" controls={controls} />
    </Section>
  );
  return (
    <>
      {fields.length > 0 && <Section title="Questions">{fields}</Section>}
      {questions.some(({ answer }) => !answer) ? (
        <p role="alert">Answer each question above to see the preview.</p>
      ) : (
        <WhenLoaded loaded={preview.loaded}>
          {(review) => review && (review.plan ? children(review.plan) : refusal(review.problems))}
        </WhenLoaded>
      )}
    </>
  );
}

/** A field for a table. It passes on a copy, which stays usable if the user edits the file before choosing it again. */
export function FileField({ label, choose }: { label: string; choose(file: File): void }): JSX.Element {
  const read = async (input: HTMLInputElement): Promise<void> => {
    const [file] = input.files ?? [];
    if (file === undefined) return;
    // The market refuses a larger file, so that one is not read into memory.
    const copy = file.size > 64 * 1024 * 1024 ? file : new File([await file.arrayBuffer()], file.name);
    // Clear the input, or else the browser would fire no `change` event when the user picks the same file again.
    input.value = "";
    choose(copy);
  };
  return (
    <label>
      {label}
      <input type="file" accept=".csv,.tsv,.txt,.xlsx" onChange={(event) => void read(event.currentTarget)} />
    </label>
  );
}
