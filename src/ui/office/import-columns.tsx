/** Shows every column of an imported file with its first cells, and a menu of the *fields* that it can be read as. */
import type { JSX } from "preact";
import { chosenField, type ShownColumn } from "../model/file-choices.ts";
import type { FilePreview } from "./file-preview.ts";
import { itemFieldLabels } from "./item-form.tsx";
import { DataTable } from "./pieces.tsx";

const fieldLabels: Readonly<Record<string, string>> = {
  ...itemFieldLabels,
  priceCents: "Price in cents",
  productTerms: "Terms of the product",
  // An export has this column, so that its import can tell which cells the user has edited.
  asExported: "Values at the export",
  ignore: "not read",
};

/** Takes `maxPerOrder` or `max-per-order`. Some `itemFieldLabels` have a hint after a colon, which is dropped. */
export function fieldLabel(field: string): string {
  const label = fieldLabels[field.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())];
  const plain = field.replace("quantity @", "Units at").replace(/^./, (first) => first.toUpperCase());
  return label?.split(":")[0] ?? plain;
}

/** `quantityLabel` says what the quantities are in this job, such as "Units counted". */
export function ColumnMenus(props: {
  preview: Pick<FilePreview<unknown>, "inputs" | "set" | "forgetMapping">;
  quantityLabel: string;
}): JSX.Element | null {
  const { preview, quantityLabel } = props;
  const { table } = preview.inputs;
  if (table === undefined) return null;
  const nameOf = ({ number, heading }: ShownColumn): string => heading || `Column ${number}`;
  const labelOf = (field: string): string =>
    field === "" ? "Choose …" : field === "quantity" ? quantityLabel : fieldLabel(field);
  const menu = (column: ShownColumn): JSX.Element => {
    // The user's choice shows at once, although the market's next reply is still on its way.
    const current = chosenField(preview.inputs, column) ?? column.field ?? (column.doubt ? "" : "ignore");
    return (
      <select
        aria-label={nameOf(column)}
        aria-invalid={current === ""}
        value={current}
        onChange={(event) => preview.set("column", `${event.currentTarget.value}=${column.number}`)}
      >
        {Array.from(new Set(["ignore", ...table.fields, current]), (field) => (
          <option key={field} value={field} disabled={field !== "ignore" && !table.fields.includes(field)}>
            {labelOf(field)}
          </option>
        ))}
      </select>
    );
  };
  return (
    <div class="file-columns">
      {preview.inputs.isRemembered && (
        <p class="row">
          The columns are read as you chose for the last file with these headings.
          <button type="button" onClick={preview.forgetMapping}>
            Forget these choices
          </button>
        </p>
      )}
      <DataTable<ShownColumn>
        label="The file's columns"
        rows={table.columns}
        empty=""
        columns={[
          ["Heading", nameOf],
          ["First cells", ({ cells }) => cells.join(" · ")],
          ["Read as", menu],
        ]}
      />
    </div>
  );
}
