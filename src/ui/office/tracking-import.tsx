/** Imports a spreadsheet of order numbers and tracking numbers, and marks those orders as shipped after a preview. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { findingText } from "../model/finding-text.ts";
import { plural } from "../shared/format.ts";
import { ActionButton } from "../shared/parts.tsx";
import { type ChosenFile, FileField, FindingList, Remedies, ReviewedFile } from "./file-findings.tsx";
import { useFilePreview } from "./file-preview.ts";
import { ColumnMenus } from "./import-columns.tsx";
import { type Api, useOffice } from "./office.ts";
import { DataTable } from "./pieces.tsx";

type TrackingImportSummary = Api["ImportedParcels"];

/** Previews one chosen file. After the user has imported it, shows the result in the same form. */
function TrackingFile({ file }: { readonly file: File }): JSX.Element {
  const { done: announce } = useOffice();
  const preview = useFilePreview<TrackingImportSummary>("to-ship/import?", file);
  const [result, setResult] = useState<TrackingImportSummary>();
  const carryOut = async (): Promise<void> => {
    const summary = await preview.importForReal();
    setResult(summary);
    const { shipped, tracked } = summary;
    announce(`${plural(shipped, "parcel")} fulfilled${tracked > 0 ? `, tracking added to ${tracked}` : ""}.`);
  };
  // A remedy starts a new preview, so the result of the last import is cleared.
  const controls = {
    set(parameter: string, value?: string): void {
      setResult(undefined);
      preview.set(parameter, value);
    },
  };
  const report = (summary: TrackingImportSummary): JSX.Element => (
    <>
      <p>
        {plural(summary.shipped, "parcel")} {summary.dryRun ? "to fulfill" : "fulfilled"},{" "}
        {summary.tracked > 0 && `${summary.tracked} fulfilled before and given tracking, `}
        {summary.unchanged} recorded before, {summary.problems.length} refused,{" "}
        {plural(summary.skipped, "row")} skipped.
      </p>
      {summary.sheet !== undefined && <p>Read from the sheet “{summary.sheet}”.</p>}
      <FindingList findings={summary.warnings} controls={controls} />
      {summary.partial.length > 0 && (
        <p class="failure" role="alert">
          This file leaves units to ship in {plural(summary.partial.length, "order")}:{" "}
          {summary.partial.map((number) => `#${number}`).join(", ")}. If they are in the same parcel, put its
          tracking text in every row of the order. If that parcel is recorded already, select the order below,
          and mark it as fulfilled.
        </p>
      )}
      {summary.problems.length > 0 && (
        <DataTable
          label="Refused parcels"
          rows={summary.problems}
          empty=""
          columns={[
            ["Line", ({ line }) => line, "number"],
            ["Order", ({ order }) => `#${order}`],
            [
              "Problem",
              (finding) => (
                <>
                  {findingText(finding)}
                  <Remedies finding={finding} controls={controls} />
                </>
              ),
            ],
          ]}
        />
      )}
      {summary.dryRun && summary.shipped + summary.tracked > 0 && (
        <ActionButton label="Import tracking" run={carryOut} />
      )}
    </>
  );
  return result ? (
    report(result)
  ) : (
    <>
      <ColumnMenus preview={preview} quantityLabel="Units shipped" />
      <ReviewedFile preview={preview} controls={controls}>
        {report}
      </ReviewedFile>
    </>
  );
}

export function TrackingImport(): JSX.Element {
  const [chosen, setChosen] = useState<ChosenFile>();
  return (
    <div class="card stack tracking-import">
      <FileField label="Import tracking from a table of order numbers" choose={setChosen} />
      {chosen && <TrackingFile file={chosen.file} key={chosen.key} />}
    </div>
  );
}
