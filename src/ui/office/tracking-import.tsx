/** Imports a spreadsheet of order numbers and tracking numbers, and marks those orders as shipped after a preview. */
import type { JSX, TargetedEvent } from "preact";
import { useState } from "preact/hooks";
import { plural } from "../shared/format.ts";
import { ActionButton } from "../shared/parts.tsx";
import { type Api, useOffice } from "./office.ts";
import { DataTable } from "./pieces.tsx";

type TrackingImportSummary = Api["ImportedParcels"];

export function TrackingImport(): JSX.Element {
  const { request, done } = useOffice();
  const [latest, setLatest] = useState<TrackingImportSummary & { readonly file: Blob }>();
  const [failure, setFailure] = useState("");
  const send = async (file: Blob, dryRun: boolean): Promise<void> => {
    const { data } = await request<TrackingImportSummary>("POST", `to-ship/import?dryRun=${dryRun}`, file);
    setLatest({ ...data, file });
    if (!dryRun) done(`${plural(data.shipped, "parcel")} fulfilled.`);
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
      {latest && (
        <p>
          {plural(latest.shipped, "parcel")} {latest.dryRun ? "to fulfill" : "fulfilled"}, {latest.unchanged}{" "}
          recorded before, {latest.problems.length} refused, {plural(latest.skipped, "row")} without tracking.
        </p>
      )}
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
            ["Problem", ({ problem }) => problem],
          ]}
        />
      )}
      {latest?.dryRun && latest.shipped > 0 && (
        <ActionButton label="Import tracking" run={() => send(latest.file, false)} />
      )}
    </div>
  );
}
