/** Imports a spreadsheet of order numbers and tracking numbers, and marks those orders as shipped after a preview. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { findingText } from "../model/file-choices.ts";
import { plural } from "../shared/format.ts";
import { ActionButton } from "../shared/parts.tsx";
import { FileField, FindingList, Remedies, ReviewedFile } from "./file-findings.tsx";
import { useFilePreview } from "./file-preview.ts";
import { type Api, useOffice } from "./office.ts";
import { DataTable } from "./pieces.tsx";

type TrackingImportSummary = Api["ImportedParcels"];

/** What the import does, and how it read the table. */
function TrackingImportReport(summary: TrackingImportSummary): JSX.Element {
  const { dryRun, shipped, tracked, unchanged, problems, skipped, sheet, columns, ignoredColumns } = summary;
  const read = Object.entries(columns).map(([column, heading]) => `“${heading}” as ${column}`);
  return (
    <>
      <p>
        {plural(shipped, "parcel")} {dryRun ? "to fulfill" : "fulfilled"},{" "}
        {tracked > 0 && `${tracked} fulfilled before and given tracking, `}
        {unchanged} recorded before, {problems.length} refused, {plural(skipped, "row")} skipped.
      </p>
      <p>
        Read{sheet !== undefined && ` from the sheet “${sheet}”`}: {read.join(", ")}.
        {ignoredColumns.length > 0 && ` Not read: ${ignoredColumns.join(", ")}.`}
      </p>
    </>
  );
}

function TrackingFile({ file }: { readonly file: File }): JSX.Element {
  const { done } = useOffice();
  const preview = useFilePreview<TrackingImportSummary>("to-ship/import?", file);
  const [result, setResult] = useState<TrackingImportSummary>();
  const carryOut = async (): Promise<void> => {
    const data = await preview.carryOut();
    setResult(data);
    done(
      `${plural(data.shipped, "parcel")} fulfilled${data.tracked > 0 ? `, tracking added to ${data.tracked}` : ""}.`,
    );
  };
  const controls = {
    set(parameter: string, value?: string): void {
      setResult(undefined);
      preview.set(parameter, value);
    },
  };
  const report = (latest: TrackingImportSummary): JSX.Element => (
    <>
      <TrackingImportReport {...latest} />
      <FindingList findings={latest.warnings} controls={controls} />
      {latest.partial.length > 0 && (
        <p class="failure" role="alert">
          This file leaves units to ship in {plural(latest.partial.length, "order")}:{" "}
          {latest.partial.map((number) => `#${number}`).join(", ")}. If they are in the same parcel, put its
          tracking text in every row of the order. If that parcel is recorded already, select the order below,
          and mark it as fulfilled.
        </p>
      )}
      {latest.problems.length > 0 && (
        <DataTable
          label="Refused parcels"
          rows={latest.problems}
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
      {latest.dryRun && latest.shipped + latest.tracked > 0 && (
        <ActionButton label="Import tracking" run={carryOut} />
      )}
    </>
  );
  return result ? (
    report(result)
  ) : (
    <ReviewedFile preview={preview} controls={controls}>
      {report}
    </ReviewedFile>
  );
}

export function TrackingImport(): JSX.Element {
  const [chosen, setChosen] = useState<{ readonly file: File; readonly key: number }>();
  const choose = (file: File): void => setChosen({ file, key: performance.now() });
  return (
    <div class="card stack tracking-import">
      <FileField label="Import tracking from a table of order numbers" choose={choose} />
      {chosen && <TrackingFile file={chosen.file} key={chosen.key} />}
    </div>
  );
}
