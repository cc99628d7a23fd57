/**
 * The screen that edits items, receives a delivery or counts the stock from a file. It asks for the job first, previews
 * the import, and refreshes the preview when an option or an answer changes.
 */
import type { JSX, TargetedEvent } from "preact";
import { useRef, useState } from "preact/hooks";
import { sum } from "../../market/money/allocation/line-shares.ts";
import { userFacingErrorMessage } from "../model/error-message.ts";
import {
  type ImportJob,
  type ImportQuestion,
  importJobLabels,
  withAnswer,
  withAsked,
} from "../model/import-questions.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { useAsyncData } from "../shared/market-data.ts";
import { ActionButton, Section, Select } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import { itemFieldLabels } from "./item-form.tsx";
import { type Api, RequestRefusedError, useApiGet, useOffice } from "./office.ts";
import { Badge, DataTable, DescriptionList, Heading, WhenLoaded } from "./pieces.tsx";

type ImportPlan = Api["Imported"];
type PlannedChange = ImportPlan["changes"][number];
type StringsByName = Readonly<Record<string, string>>;

/** What a column can be read as. The API takes these names as well as its own, such as `max-per-order`. */
const columnLabels: StringsByName = {
  ...itemFieldLabels,
  priceCents: "Price in cents",
  productTerms: "Terms of the product",
  currency: "Currency",
  asExported: "Values at the export",
};
/** The columns that a delivery or a count reads. */
const stockColumns = ["name", "sku", "product", "options", "quantity", "location"];
const quantityLabels: StringsByName = { receive: "Units delivered", count: "Units counted" };
const fileHints: Readonly<Record<ImportJob, string>> = {
  edit: "A spreadsheet of items and prices, or an export of Shopify, WooCommerce, Magento, Square, Etsy or another shop.",
  receive: "A delivery note. Its units are added to the stock, and nothing else changes.",
  count: "A count sheet. Its units replace the stock of the items that it lists, and nothing else changes.",
};
const columnLabel = (name: string): string =>
  columnLabels[name]?.split(":")[0] ?? name.replace("quantity @", "Units at");
const camelCase = (name: string): string =>
  name.includes("@") ? name : name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
const columnRank = (name: string): number => (/^(name|sku|price|quantity|location)/.test(name) ? 0 : 1);
/** Further columns of a file are folded away. */
const shownColumnsMax = 8;
/** The largest file that the market accepts for an import. */
const fileBytesMax = 64 * 1024 * 1024;
const encodings = ["utf-8", "windows-1252", "windows-1250", "windows-1251", "iso-8859-15", "shift_jis"];

const remarkText = (line: number | undefined, message: string): string =>
  (line === undefined ? "" : `Line ${line}: `) + userFacingErrorMessage({ message });

/** Shows all choices at once, so that their totals can be compared. None is preselected. */
function Question(props: { question: ImportQuestion; choose(answer: string): void }): JSX.Element {
  const { id, line, problem, choices = [], answer: chosen } = props.question;
  return (
    <fieldset class="question">
      <legend>{remarkText(line, problem)}</legend>
      {choices.map(({ answer, label, units }) => (
        <label key={answer}>
          <input type="radio" name={id} checked={answer === chosen} onChange={() => props.choose(answer)} />
          {units === undefined ? label : `${label}: ${plural(units, "unit")}`}
        </label>
      ))}
    </fieldset>
  );
}

function ImportProblemList({ plan }: { readonly plan: ImportPlan }): JSX.Element {
  const remark = (tone: string, line: number | undefined, message: string): JSX.Element => (
    <li class={tone}>{remarkText(line, message)}</li>
  );
  const more = plan.problemCount + plan.warningCount - plan.problems.length - plan.warnings.length;
  return (
    <ul class="remarks">
      {plan.problems.map(({ line, problem }) => remark("bad", line, problem))}
      {plan.warnings.map(({ line, warning }) => remark("", line, warning))}
      {more > 0 && <li>… and {formatInteger(more)} more.</li>}
    </ul>
  );
}

/**
 * Describes how an imported row changes an existing item. A price change is left out, because the preview shows it
 * separately.
 */
function nonPriceChangesText({ kind, values }: PlannedChange): string {
  if (kind === "added") return "";
  return Object.entries(values)
    .filter(([name]) => name !== "priceMinor")
    .map(([name, value]) => {
      const label = columnLabel(name.replace(/^delta/, "Units added"));
      const isTime = name.startsWith("available") && typeof value === "number";
      return `${label}: ${isTime ? formatDateTime(new Date(value).toISOString()) : (value ?? "none")}`;
    })
    .join("; ");
}

function deliveryText(
  { name, units, skippedUnits, alreadyAddedAt }: NonNullable<ImportPlan["delivery"]>,
  verb: string,
): string {
  const effect = alreadyAddedAt
    ? `already added ${plural(units, "unit")} on ${formatDateTime(alreadyAddedAt)}. Nothing is added again.`
    : `${verb} ${plural(units, "unit")} to the stock.`;
  const rest = ` To add the ${plural(skippedUnits, "skipped unit")}, receive only their rows under another name.`;
  return `The delivery “${name}” ${effect}${skippedUnits > 0 ? rest : ""}`;
}

/** `lacksLocation` is set while the user has yet to say where the file's units lie. */
function ImportPreview(props: {
  plan: ImportPlan;
  lacksLocation: boolean;
  carryOut(): Promise<void>;
}): JSX.Element {
  const { plan, lacksLocation, carryOut } = props;
  const { money } = useOffice();
  const { added, changed, problemCount, keptStocks, unknownItems, unknownCount = 0 } = plan;
  const units = ({ values }: PlannedChange): string => {
    const all = Object.entries(values).flatMap(([key, each]) => (/^quantity/.test(key) ? Number(each) : []));
    return all.length > 0 ? formatInteger(sum(all)) : "";
  };
  const isPossible = problemCount === 0 && added + changed > 0 && !lacksLocation && !plan.doubtfulLocations;
  return (
    <Section
      title="Preview"
      aside={
        <ActionButton
          label="Import"
          busyLabel={`Importing ${plural(added + changed, "item")} …`}
          kind="primary"
          disabled={!isPossible}
          run={carryOut}
        />
      }
    >
      <DescriptionList
        kind="figures"
        pairs={[
          ["New", formatInteger(added)],
          ["Changed", formatInteger(changed)],
          ["Unchanged", formatInteger(plan.unchanged)],
          ["Skipped", plan.skipped > 0 && formatInteger(plan.skipped)],
          ["Problems", formatInteger(problemCount)],
        ]}
      />
      {problemCount > 0 && (
        <p role="alert">
          Nothing can be imported until the problems are fixed, in the file or by the choices above.
        </p>
      )}
      {plan.delivery && problemCount === 0 && <p>{deliveryText(plan.delivery, "will add")}</p>}
      {lacksLocation && <p role="alert">Choose above at which location the file's units lie.</p>}
      {plan.doubtfulLocations && <p role="alert">Choose above what each location is.</p>}
      {keptStocks > 0 && (
        <p>
          The quantities of {plural(keptStocks, "row")} are ignored, because their items exist. To change
          their stock, choose “{importJobLabels.receive}” or “{importJobLabels.count}” above.
        </p>
      )}
      <ImportProblemList plan={plan} />
      {unknownItems && (
        <details>
          <summary>{plural(unknownCount, "unknown item")} skipped</summary>
          <ul class="remarks">
            {unknownItems.map(({ line, sku, name }) => (
              <li key={line}>{`Line ${line}: ${sku ?? ""} ${name ?? ""}`}</li>
            ))}
          </ul>
        </details>
      )}
      <DataTable<PlannedChange>
        label="The first changes"
        rows={plan.changes}
        empty={problemCount > 0 ? "" : "The file changes nothing."}
        columns={[
          [
            "Item",
            (row) => (
              <>
                {row.name}
                <small>{nonPriceChangesText(row)}</small>
              </>
            ),
          ],
          ["Line", ({ line }) => line, "number extra"],
          ["Change", ({ kind }) => <Badge status={kind} />, "plain"],
          ["Price", ({ values }) => "priceMinor" in values && money(Number(values.priceMinor)), "number"],
          ["Units", units, "number"],
        ]}
      />
    </Section>
  );
}

/** `sending` holds the latest upload, which may be that of another job or file. */
function FileImport(props: {
  job: ImportJob;
  file: File;
  sending: { current: Promise<unknown> };
}): JSX.Element {
  const { job, file, sending } = props;
  const { request, done, go } = useOffice();
  const [settings, setSettings] = useState<StringsByName>({ job });
  const [delivery, setDelivery] = useState("");
  const [questions, setQuestions] = useState<readonly ImportQuestion[]>([]);
  const [assigned, setAssigned] = useState<StringsByName>({});
  const [columns, setColumns] = useState<StringsByName>();
  const [headings, setHeadings] = useState<readonly string[]>([]);
  // Headings keep their places, so that no menu moves while the user chooses.
  const addHeadings = (more: readonly string[]): void =>
    setHeadings((all) => [...new Set([...all, ...more])]);
  // For each doubtful location of the file: "" until it is answered, then "new", or "=" and an existing location.
  const [locationAnswers, setLocationAnswers] = useState<ReadonlyMap<string, string>>(new Map());
  const { data: locations } = useApiGet<readonly Api["Location"][]>("locations");
  const query = new URLSearchParams([
    ...Object.entries(settings).filter(([, value]) => value !== ""),
    ...Object.entries(assigned).map(([name, title]) => ["column", `${name}=${title}`]),
  ]);
  for (const { answer } of questions) if (answer) query.append("answer", answer);
  if (job === "receive") query.set("delivery", delivery.trim());
  const lacksName = query.get("delivery") === "";
  for (const [name, answer] of locationAnswers)
    if (answer === "new") query.append("newLocation", name);
    else if (answer !== "") query.append("sameLocation", name + answer);
  const latestQuery = useRef("");
  latestQuery.current = `${query}`;
  const send = async (dryRun: boolean): Promise<ImportPlan> => {
    const path = `items/import?dryRun=${dryRun}&${query}`;
    // Wait for the previous upload, because a front-end processes only one import file at a time.
    const reply = sending.current.then(() => request<ImportPlan>("POST", path, file));
    sending.current = reply.catch(() => {});
    return (await reply).data;
  };
  const preview = useAsyncData(`${query}`, async () => {
    // Each preview uploads the file, so skip those that further typing has outdated.
    await sending.current;
    const isOutdated = (): boolean => latestQuery.current !== `${query}`;
    if (lacksName || isOutdated()) return undefined;
    try {
      const plan = await send(true);
      if (isOutdated()) return undefined;
      setQuestions((all) => withAsked(all, plan.problems));
      const read = Object.entries(plan.columns).toSorted(([a], [b]) => columnRank(a) - columnRank(b));
      setColumns(Object.fromEntries(read.map(([name, heading]) => [camelCase(name), heading])));
      addHeadings([...read.map(([, heading]) => heading), ...plan.ignoredColumns]);
      const doubtful = (plan.doubtfulLocations ?? []).map((name) => [name, ""] as const);
      setLocationAnswers((all) => new Map([...all, ...doubtful.filter(([name]) => !all.has(name))]));
      return plan;
    } catch (error) {
      if (isOutdated() || !(error instanceof RequestRefusedError)) throw error;
      const { problems = [] } = error.details;
      setQuestions((all) => withAsked(all, problems));
      const offered = problems[0]?.headings;
      if (!offered) throw error;
      addHeadings(offered);
      throw new Error(`${(error as Error).message} Use the menus above to say what each column has.`);
    }
  });
  const carryOut = async (): Promise<void> => {
    const { added, changed, delivery: received } = await send(false);
    done(
      received
        ? deliveryText(received, "added")
        : `${plural(added, "item")} added, ${formatInteger(changed)} changed.`,
    );
    go("/items");
  };
  const changeSetting = (name: string, value: string): void => {
    setSettings({ ...settings, [name]: value });
    // These settings change the headings and numbers that the answers were about.
    if (["sheet", "decimal", "encoding"].includes(name)) setQuestions([]);
  };
  const setting = (label: string, name: string, options: Parameters<typeof Select>[0]["options"]) => (
    <Select
      label={label}
      options={options}
      value={settings[name] ?? ""}
      choose={(value) => changeSetting(name, value)}
    />
  );
  const same = (texts: readonly string[]) => texts.map((text) => [text, text] as const);
  const readable = job === "edit" ? Object.keys(columnLabels) : stockColumns;
  const labelOf = (name: string): string => (name === "quantity" && quantityLabels[job]) || columnLabel(name);
  const menus = headings.map((heading) => {
    const [now = ""] = Object.entries({ ...columns, ...assigned }).find(([, each]) => each === heading) ?? [];
    // The column of a location is recognized only by its heading.
    const names = now.includes("@") ? [now] : ["", ...readable];
    return (
      <Select
        key={heading}
        label={heading}
        value={names.includes(now) ? now : ""}
        options={names.map((name) => [name, labelOf(name) || (columns ? "not read" : "Choose …")])}
        choose={(name) => {
          setAssigned({ ...assigned, ...(now && { [now]: "" }), ...(name && { [name]: heading }) });
          setQuestions([]);
          if (now === "location") setLocationAnswers(new Map());
        }}
      />
    );
  });
  const lacksLocation = ({ format, added, columns: read }: ImportPlan): boolean =>
    locations?.length !== 1 &&
    !settings.location &&
    format !== "bazaar" &&
    "quantity" in read &&
    !("location" in read) &&
    (added > 0 || job !== "edit");
  const existing = (locations ?? []).map(({ name }) => [`=${name}`, `the existing ${name}`] as const);
  const asNew = job === "edit" ? [["new", "a new location"] as const] : [];
  const meanings = (name: string): readonly (readonly [string, string])[] =>
    name === "default" ? [["=default", "the existing default"]] : [...asNew, ...existing];
  const format = preview.data?.format ?? "table";
  return (
    <div class="stack">
      <Section
        title={`How the columns of ${file.name} are read`}
        aside={format !== "table" && `recognized as ${format}`}
      >
        {menus.length > 0 && <div class="choices">{menus.slice(0, shownColumnsMax)}</div>}
        <details hidden={menus.length <= shownColumnsMax}>
          <summary>{plural(menus.length - shownColumnsMax, "more column")}</summary>
          <div class="choices">{menus.slice(shownColumnsMax)}</div>
        </details>
        <div class="choices">
          {job === "receive" && (
            <label>
              Name of the delivery
              <input value={delivery} onInput={(event) => setDelivery(event.currentTarget.value)} />
            </label>
          )}
          {setting("Unknown items", "skipUnknown", [
            ["", job === "edit" ? "add them" : "refuse the file"],
            ["true", "skip them"],
          ])}
          {Array.from(locationAnswers, ([name, answer]) => (
            <Select
              key={name}
              label={`The location “${name}” is`}
              value={answer}
              options={[["", "Choose …"], ...meanings(name)]}
              choose={(value) => setLocationAnswers(new Map(locationAnswers).set(name, value))}
            />
          ))}
          {job === "edit" &&
            setting("Rows that resemble an item", "similar", [
              ["", "ask"],
              ["same", "are the same item"],
              ["new", "are new items"],
            ])}
          {locations &&
            locations.length > 1 &&
            setting("Units without a location lie at", "location", [
              ["", "Choose …"],
              ...same(locations.map(({ name }) => name)),
            ])}
          {setting("Numbers", "decimal", [
            ["", "recognize them"],
            ["point", "1,234.50"],
            ["comma", "1.234,50"],
          ])}
          {file.name.endsWith(".xlsx") ? (
            <label>
              Sheet
              <input onChange={(event) => changeSetting("sheet", event.currentTarget.value)} />
            </label>
          ) : (
            setting("Encoding", "encoding", [["", "recognize it"], ...same(encodings)])
          )}
        </div>
      </Section>
      {questions.length > 0 && (
        <Section title="Questions">
          {questions.map((question, index) => (
            <Question
              key={question.id}
              question={question}
              choose={(answer) => setQuestions(withAnswer(questions, index, answer))}
            />
          ))}
        </Section>
      )}
      {lacksName ? (
        <p role="alert">
          Name the delivery above, for example by its supplier and the number of its delivery note. Each name
          is added only once.
        </p>
      ) : questions.some(({ answer }) => !answer) ? (
        <p role="alert">Answer each question above to see the preview.</p>
      ) : (
        <WhenLoaded loaded={preview}>
          {(plan) =>
            plan && <ImportPreview plan={plan} lacksLocation={lacksLocation(plan)} carryOut={carryOut} />
          }
        </WhenLoaded>
      )}
    </div>
  );
}

const jobQuestion: ImportQuestion = {
  id: "chosen-job",
  problem: "What do you want to do?",
  choices: Object.entries(importJobLabels).map(([answer, label]) => ({ answer, label })),
};

export function ImportScreen(): JSX.Element {
  const [job, setJob] = useState<ImportJob>();
  const sending = useRef<Promise<unknown>>(Promise.resolve());
  const [chosen, setChosen] = useState<{ readonly file: File; readonly key: number }>();
  const choose = async (input: HTMLInputElement): Promise<void> => {
    const [file] = input.files ?? [];
    if (file === undefined) return;
    // Read the file into memory, so that this copy stays usable if the user edits the file on disk before choosing it
    // again.
    const copy = file.size > fileBytesMax ? file : new File([await file.arrayBuffer()], file.name);
    input.value = "";
    setChosen({ file: copy, key: performance.now() });
  };
  const onChange = ({ currentTarget }: TargetedEvent<HTMLInputElement>): void => void choose(currentTarget);
  return (
    <div class="stack">
      <Heading title="Import" />
      <div class="card">
        <Question
          question={{ ...jobQuestion, answer: job ?? "" }}
          choose={(answer) => setJob(answer as ImportJob)}
        />
        {job && (
          <>
            <label>
              File
              <input type="file" accept=".csv,.tsv,.txt,.xlsx" onChange={onChange} />
            </label>
            <p class="muted">{fileHints[job]} You see what would change before anything does.</p>
          </>
        )}
      </div>
      {job && chosen && <FileImport job={job} file={chosen.file} sending={sending} key={job + chosen.key} />}
    </div>
  );
}
