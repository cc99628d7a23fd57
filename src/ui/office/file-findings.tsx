/**
 * The components that the back office's import screens share. They show the market's *findings* about an uploaded file:
 * questions, problems and warnings. A finding may have *remedies*, which are changes to the request, such as reading
 * another column. Each remedy is shown as a button, menu or text field beside its finding.
 */
import type { ComponentChildren, JSX } from "preact";
import { answersOf, type Finding, type Question, type Remedy, withAnswer } from "../model/file-choices.ts";
import { findingTextWithLine } from "../model/finding-text.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { Section, Select } from "../shared/parts.tsx";
import type { FilePreview } from "./file-preview.ts";
import { WhenLoaded } from "./pieces.tsx";

/**
 * What the remedies' controls need from their screen. `set` changes a query parameter of the import. `headings` and
 * `locations` list the menu entries for a remedy that needs one of the file's headings, or a location.
 */
export interface Controls {
  set(parameter: string, value?: string): void;
  readonly headings?: readonly string[];
  readonly locations?: readonly string[];
}

const remedyLabel = ({ label, units }: Remedy): string =>
  units === undefined ? label : `${label}: ${plural(units, "unit")}`;

export function Remedies({ finding, controls }: { finding: Finding; controls: Controls }): JSX.Element {
  const control = (remedy: Remedy): JSX.Element => {
    const { label, parameter, value, input } = remedy;
    // A remedy with `input` needs a heading, a location or a typed text from the user. That input is appended to a
    // `value` such as `sku=`.
    const setWithInput = (chosen: string): void => controls.set(parameter, (value ?? "") + chosen);
    if (input === undefined)
      return (
        <button type="button" value={value} onClick={() => controls.set(parameter, value)}>
          {remedyLabel(remedy)}
        </button>
      );
    const offered = {
      heading: finding.headings ?? controls.headings,
      location: controls.locations,
      text: [],
    }[input];
    if (!offered?.length)
      return (
        <label>
          {label}
          <input onChange={(event) => setWithInput(event.currentTarget.value)} />
        </label>
      );
    const options = offered.map((text) => [text, text] as const);
    return <Select label={label} value="" options={[["", "Choose …"], ...options]} choose={setWithInput} />;
  };
  return <div class="remedies">{finding.remedies?.map(control)}</div>;
}

/** Lists findings with their remedies. `count` is their total, including those that the reply leaves out. */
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
          {findingTextWithLine(finding)}
          <Remedies finding={finding} controls={controls} />
        </li>
      ))}
      {count > findings.length && <li>… and {formatInteger(count - findings.length)} more.</li>}
    </ul>
  );
}

/**
 * Shows a question with a radio button for each answer, so that their totals of units can be compared. None is
 * preselected.
 */
export function QuestionFields(props: {
  question: Question;
  choose(answer: string): void;
  children?: ComponentChildren;
}): JSX.Element {
  const { question, choose, children } = props;
  return (
    <fieldset class="question">
      <legend>{findingTextWithLine(question)}</legend>
      {children}
      {answersOf(question).map(({ value = "", ...answer }) => (
        <label key={value}>
          <input
            type="radio"
            name={question.id}
            value={value}
            checked={value === question.answer}
            onChange={() => choose(value)}
          />
          {remedyLabel(answer)}
        </label>
      ))}
    </fieldset>
  );
}

/**
 * Shows the questions about a file. Once all are answered, it shows why the file is refused, or calls `children` to
 * show the plan: the reply to the import's dry run.
 */
export function ReviewedFile<Plan>(props: {
  preview: FilePreview<Plan>;
  controls: Controls;
  children(plan: Plan): ComponentChildren;
}): JSX.Element {
  const { preview, controls, children } = props;
  const { questions } = preview.inputs;
  const fields = questions.map((question, index) => {
    // The answers are remedies too, but `QuestionFields` shows those as radio buttons.
    const remedies = question.remedies?.filter(({ parameter }) => parameter !== "answer") ?? [];
    const choose = (answer: string): void => preview.changeInputs((now) => withAnswer(now, index, answer));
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

/** Each choice of a file has a new `key`, so that Preact discards the state of the previous one. */
export type ChosenFile = Readonly<{ file: File; key: number }>;

/**
 * A file input for a spreadsheet. It passes on an in-memory copy, because a browser cannot read a chosen file again
 * after the user has edited it on disk.
 */
export function FileField({ label, choose }: { label: string; choose(file: ChosenFile): void }): JSX.Element {
  const read = async (input: HTMLInputElement): Promise<void> => {
    const [file] = input.files ?? [];
    if (file === undefined) return;
    // The market refuses files above 64 MiB, so those are not copied.
    const copy = file.size > 64 * 1024 * 1024 ? file : new File([await file.arrayBuffer()], file.name);
    // Clear the input, or else the browser would fire no `change` event when the user picks the same file again.
    input.value = "";
    choose({ file: copy, key: performance.now() });
  };
  return (
    <label>
      {label}
      <input type="file" accept=".csv,.tsv,.txt,.xlsx" onChange={(event) => void read(event.currentTarget)} />
    </label>
  );
}
