/** Shows the *plan* of an import, which is the reply to a dry run: its changes, problems and warnings. */
import type { JSX } from "preact";
import { jobLabels } from "../../imports/findings/remedies.ts";
import { termKindOf } from "../../market/items/term-declarations.ts";
import { sum } from "../../market/money/allocation/line-shares.ts";
import { readsEditableColumn } from "../model/file-choices.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { ActionButton, Section } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import { type Controls, FindingList } from "./file-findings.tsx";
import { fieldLabel } from "./import-columns.tsx";
import { type Api, useOffice } from "./office.ts";
import { Badge, DataTable, DescriptionList } from "./pieces.tsx";

export type ImportPlan = Api["Imported"];
type PlannedChange = ImportPlan["changes"][number];
type ChangedValue = NonNullable<ImportPlan["preview"]>[number];

/** The CSS classes of a table cell that is aligned right, and hidden on narrow screens. */
const numberOnWideScreens = "number extra";

/**
 * The values of existing items that would change. Those of `changedLines` are marked, and come first. Otherwise the
 * reply's order is kept, in which the largest relative changes come first.
 */
function ChangedValues({
  plan,
  changedLines,
}: {
  plan: ImportPlan;
  changedLines: readonly number[];
}): JSX.Element {
  const { preview: listedValues = [], previewCount: valueCount = 0 } = plan;
  const { money } = useOffice();
  const isMarked = ({ line }: ChangedValue): boolean => changedLines.includes(line);
  const itemCell = (value: ChangedValue): JSX.Element => (
    <>
      {value.name} {isMarked(value) && <Badge status="changed meanwhile" />}
    </>
  );
  const label = ({ field, location }: ChangedValue): string =>
    field === "onHand" ? `On hand at ${location}` : fieldLabel(field === "priceMinor" ? "price" : field);
  const show = (field: string, value: ChangedValue["before"]): string => {
    if (typeof value === "boolean") return value ? "yes" : "no";
    if (typeof value !== "number") return value ?? "none";
    if (termKindOf(field) === "time") return formatDateTime(new Date(value).toISOString());
    return field === "priceMinor" ? money(value) : formatInteger(value);
  };
  return (
    <>
      <DataTable<ChangedValue>
        label="Changed values"
        rows={listedValues.toSorted((a, b) => Number(isMarked(b)) - Number(isMarked(a)))}
        empty=""
        columns={[
          ["Item", itemCell],
          ["Value", label],
          ["Before", ({ field, before }) => show(field, before)],
          ["After", ({ field, after }) => <strong>{show(field, after)}</strong>],
          ["Line", ({ line }) => line, numberOnWideScreens],
        ]}
      />
      {valueCount > listedValues.length && (
        <p>… and {plural(valueCount - listedValues.length, "more value")}.</p>
      )}
    </>
  );
}

/** Says what a delivery does to the stock. `alreadyAddedAt` is set if a delivery of this name was received before. */
export function deliveryText(
  { name, units, skippedUnits, alreadyAddedAt }: NonNullable<ImportPlan["delivery"]>,
  verb: "will add" | "added",
): string {
  const effect = alreadyAddedAt
    ? `already added ${plural(units, "unit")} on ${formatDateTime(alreadyAddedAt)}. Nothing is added again.`
    : `${verb} ${plural(units, "unit")} to the stock.`;
  const advice = ` To add the ${plural(skippedUnits, "skipped unit")}, receive only their rows under another name.`;
  return `The delivery “${name}” ${effect}${skippedUnits > 0 ? advice : ""}`;
}

/** Says why nothing changes, if the reason lies in the choice of columns. A shop's format chooses its own. */
function unchangedText({ format, columnTable }: ImportPlan, isEdit: boolean): string {
  return isEdit && format === "table" && columnTable && !readsEditableColumn(columnTable)
    ? "No column is read that could change an item. Choose above which one has the price, or another value."
    : "The file changes nothing.";
}

/**
 * Shows the plan and its button. `lacksLocation` is set until the user has said where the file's units lie.
 * `changedLines` are the lines whose items have changed since the preview that the market has refused as outdated.
 */
export function PlanSection(props: {
  plan: ImportPlan;
  isEdit: boolean;
  changedLines: readonly number[];
  lacksLocation: boolean;
  controls: Controls;
  carryOut(): Promise<void>;
}): JSX.Element {
  const { plan, isEdit, changedLines, lacksLocation, controls, carryOut } = props;
  const { money } = useOffice();
  const { added, changed, problemCount, keptStocks, unknownItems, unknownCount = 0 } = plan;
  // An item has its units under `quantity`, or under keys such as `quantity @ north`.
  const totalUnitsText = ({ values }: PlannedChange): string => {
    const fields = Object.keys(values).filter((field) => field.startsWith("quantity"));
    return fields.length > 0 ? formatInteger(sum(fields.map((field) => Number(values[field])))) : "";
  };
  const newItems = plan.changes.filter(({ kind }) => kind === "added");
  const canImport = problemCount === 0 && added + changed > 0 && !lacksLocation;
  return (
    <Section
      title="Preview"
      aside={
        <ActionButton
          label="Import"
          busyLabel={`Importing ${plural(added + changed, "item")} …`}
          kind="primary"
          disabled={!canImport}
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
          Nothing can be imported until the problems are fixed, in the file or by the choices on this page.
        </p>
      )}
      {plan.delivery && problemCount === 0 && <p>{deliveryText(plan.delivery, "will add")}</p>}
      {lacksLocation && <p role="alert">Choose above at which location the file's units lie.</p>}
      {keptStocks > 0 && (
        <p>
          The quantities of {plural(keptStocks, "row")} are ignored, because their items exist. To change
          their stock, choose “{jobLabels.receive}” or “{jobLabels.count}” above.
        </p>
      )}
      <FindingList findings={plan.problems} count={problemCount} tone="bad" controls={controls} />
      <FindingList findings={plan.warnings} count={plan.warningCount} controls={controls} />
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
      {added + changed + problemCount === 0 && <p class="empty">{unchangedText(plan, isEdit)}</p>}
      {Boolean(plan.previewCount) && <ChangedValues plan={plan} changedLines={changedLines} />}
      {newItems.length > 0 && (
        <DataTable<PlannedChange>
          label="The first new items"
          rows={newItems}
          empty=""
          columns={[
            ["New item", ({ name }) => name],
            ["Line", ({ line }) => line, numberOnWideScreens],
            ["Price", ({ values }) => "priceMinor" in values && money(Number(values.priceMinor)), "number"],
            ["Units", totalUnitsText, "number"],
          ]}
        />
      )}
    </Section>
  );
}
