/**
 * The back office's screen for importing a file. The user chooses the *job*, and then sees the file's columns and the
 * *plan*, which is the reply to a dry run. The dry run is repeated whenever an option or an answer changes.
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { jobLabels } from "../../imports/findings/remedies.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { Section, Select } from "../shared/parts.tsx";
import { type ChosenFile, type Controls, FileField, QuestionFields, ReviewedFile } from "./file-findings.tsx";
import { useFilePreview } from "./file-preview.ts";
import { ColumnMenus } from "./import-columns.tsx";
import { deliveryText, type ImportPlan, PlanSection } from "./import-preview.tsx";
import { type Api, useApiGet, useOffice } from "./office.ts";
import { ExportButton, Heading } from "./pieces.tsx";

type ImportJob = keyof typeof jobLabels;

const fileHints: Readonly<Record<ImportJob, string>> = {
  edit: "A spreadsheet of items and prices, or an export of Shopify, WooCommerce, Magento, Square, Etsy or another shop.",
  receive: "A delivery note. Its units are added to the stock, and nothing else changes.",
  count: "A count sheet. Its units replace the stock of the items that it lists, and nothing else changes.",
};
const quantityLabels = { edit: "Units in stock", receive: "Units delivered", count: "Units counted" };

/** The options for one chosen file, with a menu for each column that says how it is read, and below them the plan. */
function FileImport(props: { job: ImportJob; file: File; chooseJob(job: ImportJob): void }): JSX.Element {
  const { job, file, chooseJob } = props;
  const { done, go } = useOffice();
  // No dry run of a delivery starts until the user has named the delivery.
  const requiredParameter = job === "receive" ? "delivery" : undefined;
  const upload = useFilePreview<ImportPlan>(`items/import?job=${job}&`, file, requiredParameter);
  const { data: locations } = useApiGet<readonly Api["Location"][]>("locations");
  const [typedName, setTypedName] = useState("");
  const parameterValues = Object.fromEntries(upload.inputs.parameters);
  const plan = upload.loaded.data?.plan;
  const controls: Controls = {
    // A remedy may switch to another job. The job is the state of `ImportScreen`, and not a parameter of `upload`.
    set: (parameter, value) =>
      parameter === "job" ? chooseJob((value ?? "edit") as ImportJob) : upload.set(parameter, value),
    headings: upload.inputs.table?.columns.flatMap(({ heading }) => heading || []) ?? [],
    locations: locations?.map(({ name }) => name) ?? [],
  };
  const carryOut = async (): Promise<void> => {
    const { added, changed, delivery: received } = await upload.importForReal();
    const totals = `${plural(added, "item")} added, ${formatInteger(changed)} changed.`;
    done(received ? deliveryText(received, "added") : totals);
    go("/items");
  };
  // Builds a menu for one query parameter. Each option is a value and its label. The value "" removes the parameter.
  const parameterMenu = (
    label: string,
    parameter: string,
    options: readonly (readonly [string, string])[],
  ) => (
    <Select
      label={label}
      options={options}
      value={parameterValues[parameter] ?? ""}
      choose={(value) => upload.set(parameter, value || undefined)}
    />
  );
  const parameterField = (label: string, parameter: string) => (
    <label key={parameter + parameterValues[parameter]}>
      {label}
      <input
        defaultValue={parameterValues[parameter] ?? ""}
        onChange={(event) => upload.set(parameter, event.currentTarget.value || undefined)}
      />
    </label>
  );
  // The user must choose a location if the file changes stock and names none. Bazaar's own export needs no choice.
  const lacksLocation = ({ format, added, columns }: ImportPlan): boolean =>
    locations?.length !== 1 &&
    !parameterValues.location &&
    format !== "bazaar" &&
    "quantity" in columns &&
    !("location" in columns) &&
    (added > 0 || job !== "edit");
  // The parameter `delivery` is trimmed. The input shows the untrimmed text, so that the user can type a space.
  const shownDeliveryName =
    typedName.trim() === (parameterValues.delivery ?? "") ? typedName : parameterValues.delivery;
  const nameDelivery = (name: string): void => {
    setTypedName(name);
    upload.set("delivery", name.trim() || undefined);
  };
  const { outdated } = upload.inputs;
  const format = plan?.format ?? "table";
  return (
    <div class="stack">
      <Section
        title={`How the columns of ${file.name} are read`}
        aside={format !== "table" && `recognized as ${format}`}
      >
        <ColumnMenus preview={upload} quantityLabel={quantityLabels[job]} />
        <div class="choices">
          {job === "receive" && (
            <label>
              Name of the delivery
              <input
                value={shownDeliveryName}
                maxLength={requestLimits.nameCodePoints}
                onInput={(event) => nameDelivery(event.currentTarget.value)}
              />
            </label>
          )}
          {parameterMenu("Unknown items", "skipUnknown", [
            ["", job === "edit" ? "add them" : "refuse the file"],
            ["true", "skip them"],
          ])}
          {locations &&
            locations.length > 1 &&
            parameterMenu("Units without a location lie at", "location", [
              ["", "Choose …"],
              ...locations.map(({ name }) => [name, name] as const),
            ])}
          {parameterMenu("Numbers", "decimal", [
            ["", "recognize them"],
            ["point", "1,234.50"],
            ["comma", "1.234,50"],
          ])}
          {file.name.endsWith(".xlsx") && parameterField("Sheet", "sheet")}
          {parameterValues.encoding && parameterField("Encoding", "encoding")}
        </div>
      </Section>
      {job === "receive" && !parameterValues.delivery ? (
        <p role="alert">
          Name the delivery above, for example by its supplier and the number of its delivery note. Each name
          is added only once.
        </p>
      ) : (
        <ReviewedFile preview={upload} controls={controls}>
          {(shown) => (
            <PlanSection
              plan={shown}
              isEdit={job === "edit"}
              changedLines={outdated?.previewId === shown.previewId ? [] : (outdated?.lines ?? [])}
              lacksLocation={lacksLocation(shown)}
              controls={controls}
              carryOut={carryOut}
            />
          )}
        </ReviewedFile>
      )}
    </div>
  );
}

/** The choice of the job, in the shape of an import's question, so that `QuestionFields` can show it. */
const jobQuestion = {
  id: "chosen-job",
  text: "What do you want to do?",
  remedies: Object.entries(jobLabels).map(([value, label]) => ({ parameter: "answer", value, label })),
};

export function ImportScreen(): JSX.Element {
  const [job, setJob] = useState<ImportJob>();
  const [chosen, setChosen] = useState<ChosenFile>();
  return (
    <div class="stack">
      <Heading title="Import" />
      <div class="card">
        <QuestionFields
          question={{ ...jobQuestion, answer: job ?? "" }}
          choose={(answer) => setJob(answer as ImportJob)}
        />
        {job && (
          <>
            <FileField label="File" choose={setChosen} />
            <p class="muted">{fileHints[job]} You see what would change before anything does.</p>
            {job === "count" && (
              <div class="remedies">
                <ExportButton
                  label="Export a count sheet"
                  file="count-sheet.csv"
                  path="items?format=csv&countSheet=true"
                />
              </div>
            )}
          </>
        )}
      </div>
      {job && chosen && <FileImport job={job} file={chosen.file} chooseJob={setJob} key={job + chosen.key} />}
    </div>
  );
}
