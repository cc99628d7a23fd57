/** Imports a spreadsheet of order numbers and tracking numbers, and marks those orders as shipped after a preview. */
import type { JSX, TargetedEvent } from "preact";
import { useState } from "preact/hooks";
import { userFacingErrorMessage } from "../model/error-message.ts";
import { plural } from "../shared/format.ts";
import { ActionButton } from "../shared/parts.tsx";
import { type Api, useOffice } from "./office.ts";
import { DataTable } from "./pieces.tsx";

type TrackingImportSummary = Api["ImportedParcels"];

/** What the import does, how it read the table, and its warnings. */
function TrackingImportReport(summary: TrackingImportSummary): JSX.Element {
  const { dryRun, shipped, tracked, unchanged, problems, skipped, sheet, columns, ignoredColumns, warnings } =
    summary;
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
      {warnings.length > 0 && (
        <ul class="remarks">
          {warnings.map(({ line, warning }) => (
            <li>{line === undefined ? warning : `Line ${line}: ${warning}`}</li>
          ))}
        </ul>
      )}
    </>
  );
}

export function TrackingImport(): JSX.Element {
  const { request, done } = useOffice();
  const [latest, setLatest] = useState<TrackingImportSummary & { readonly file: Blob }>();
  const [failure, setFailure] = useState("");
  const send = async (file: Blob, dryRun: boolean): Promise<void> => {
    const { data } = await request<TrackingImportSummary>("POST", `to-ship/import?dryRun=${dryRun}`, file);
    setLatest({ ...data, file });
    if (!dryRun)
      done(
        `${plural(data.shipped, "parcel")} fulfilled${data.tracked > 0 ? `, tracking added to ${data.tracked}` : ""}.`,
      );
  };
  const onChange = ({ currentTarget: input }: TargetedEvent<HTMLInputElement>): void => {
    const file = input.files?.[0];
    // Clear the input, or else the browser would fire no `change` event when the user picks the same file again.
    input.value = "";
    setLatest(undefined);
    setFailure("");
    if (file) send(file, true).catch(({ message }: Error) => setFailure(message));
  };
  return (
    <div class="card stack tracking-import">
      <label>
        Import tracking from a table of order numbers
        <input type="file" accept=".csv,.tsv,.txt,.xlsx" onChange={onChange} />
      </label>
      {failure && (
        <p class="failure" role="alert">
          {failure}
        </p>
      )}
      {latest && <TrackingImportReport {...latest} />}
      {latest && latest.partial.length > 0 && (
        <p class="failure" role="alert">
          This file leaves units to ship in {plural(latest.partial.length, "order")}:{" "}
          {latest.partial.map((number) => `#${number}`).join(", ")}. If they are in the same parcel, put its
          tracking text in every row of the order. If that parcel is recorded already, select the order below,
          and mark it as fulfilled.
        </p>
      )}
      {latest && latest.problems.length > 0 && (
        <DataTable
          label="Refused parcels"
          rows={latest.problems}
          empty=""
          columns={[
            ["Line", ({ line }) => line, "number"],
            ["Order", ({ order }) => `#${order}`],
            ["Problem", ({ problem }) => userFacingErrorMessage({ message: problem })],
          ]}
        />
      )}
      {latest?.dryRun && latest.shipped + latest.tracked > 0 && (
        <ActionButton label="Import tracking" run={() => send(latest.file, false)} />
      )}
    </div>
  );
}
