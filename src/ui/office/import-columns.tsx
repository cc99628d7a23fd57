/**
 * The menus in which the user says how the columns of an imported file are read.
 *
 * A *column* belongs to the file, and has a heading. A *field* is what a column is read as, such as an item's price.
 * The request's query parameter `column=price=Cost` says that the field `price` is read from the column `Cost`. The
 * *plan*, which is the reply to a dry run of the import, says which columns were read.
 */
import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import { plural } from "../shared/format.ts";
import { Select } from "../shared/parts.tsx";
import { itemFieldLabels } from "./item-form.tsx";
import type { Api } from "./office.ts";

type StringsByName = Readonly<Record<string, string>>;

/**
 * The labels of the fields that a file's column can be read as. The API accepts these keys in its parameter `column`,
 * but its replies spell them with hyphens, as in `max-per-order`.
 */
const fieldLabels: StringsByName = {
  ...itemFieldLabels,
  priceCents: "Price in cents",
  productTerms: "Terms of the product",
  currency: "Currency",
  // An export has this column, so that its import can tell which cells the user has edited.
  asExported: "Values at the export",
};
/** The fields that a delivery or a count reads. */
const stockFields = ["name", "sku", "product", "options", "quantity", "location"];
const quantityLabels: StringsByName = { receive: "Units delivered", count: "Units counted" };
/**
 * Returns the label of a field. Some `itemFieldLabels` have a hint after a colon, which is dropped. A field without a
 * label is shown by its name, except that `quantity @ north` becomes `Units at north`.
 */
export const fieldLabel = (field: string): string =>
  fieldLabels[field]?.split(":")[0] ?? field.replace("quantity @", "Units at");
/** Converts `max-per-order` to `maxPerOrder`. The field of a location, such as `quantity @ north`, stays as it is. */
const camelCase = (field: string): string =>
  field.includes("@") ? field : field.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
/** Sorts the menus of the most important fields first. */
const fieldRank = (field: string): number => (/^(name|sku|price|quantity|location)/.test(field) ? 0 : 1);
/** The menus of any further columns are hidden until the user expands them. */
const shownColumnsMax = 8;

/** What the dry runs have reported about the file's columns. */
interface SeenColumns {
  readonly headings: Set<string>;
  /** The heading from which each field is read. Absent until a dry run has succeeded. */
  headingByField?: StringsByName;
}

/**
 * Remembers the columns while the next plan loads, so that no menu moves while the user chooses. If the market has
 * refused the file, there is no plan, but the refusals may name some headings.
 */
export function useSeenColumns(
  plan: Api["Imported"] | undefined,
  headingsOfRefusals: readonly string[],
): SeenColumns {
  const seen = useRef<SeenColumns>({ headings: new Set() }).current;
  const read = Object.entries(plan?.columns ?? {}).toSorted(([a], [b]) => fieldRank(a) - fieldRank(b));
  if (plan)
    seen.headingByField = Object.fromEntries(read.map(([field, heading]) => [camelCase(field), heading]));
  for (const [, heading] of read) seen.headings.add(heading);
  for (const heading of plan?.ignoredColumns ?? headingsOfRefusals) seen.headings.add(heading);
  return seen;
}

/** Turns the parameter `column=price=Cost` into `{ price: "Cost" }`. */
function chosenHeadings(parameters: readonly (readonly [name: string, value: string])[]): StringsByName {
  const values = parameters.flatMap(([name, value]) => (name === "column" ? value : []));
  return Object.fromEntries(
    values.map((value) => {
      const at = value.indexOf("=");
      return [camelCase(value.slice(0, at)), value.slice(at + 1)];
    }),
  );
}

/** Shows a menu for each column. `set` changes a query parameter, or removes it if it gets no value. */
export function ColumnMenus(props: {
  job: "edit" | "receive" | "count";
  seen: SeenColumns;
  parameters: readonly (readonly [name: string, value: string])[];
  set(parameter: string, value?: string): void;
}): JSX.Element {
  const { job, seen, parameters, set } = props;
  const fieldsOfJob = job === "edit" ? Object.keys(fieldLabels) : stockFields;
  // The user's choices override what the last plan has read, so that a menu shows a choice before the next plan comes.
  const fieldsWithHeadings = Object.entries({ ...seen.headingByField, ...chosenHeadings(parameters) });
  const labelOf = (field: string): string => {
    // Until a dry run has succeeded, it is unknown which columns are read, so no menu claims that its column is not.
    if (field === "") return seen.headingByField ? "not read" : "Choose …";
    return (field === "quantity" ? quantityLabels[job] : undefined) ?? fieldLabel(field);
  };
  const menus = Array.from(seen.headings, (heading) => {
    const [currentField = ""] = fieldsWithHeadings.find(([, each]) => each === heading) ?? [];
    // A column such as `quantity @ north` gets its meaning from its heading alone, so its menu offers nothing else.
    const fields = currentField.includes("@") ? [currentField] : ["", ...fieldsOfJob];
    return (
      <Select
        key={heading}
        label={heading}
        value={fields.includes(currentField) ? currentField : ""}
        options={fields.map((field) => [field, labelOf(field)])}
        choose={(field) => {
          // The request has at most one `column` parameter for each field. `column=price=` turns the field `price` off.
          if (currentField) set("column", `${currentField}=`);
          if (field) set("column", `${field}=${heading}`);
          // `newLocation` and `sameLocation` say what the locations in this column are, so they no longer apply.
          if (currentField === "location")
            for (const parameter of ["newLocation", "sameLocation"]) set(parameter);
        }}
      />
    );
  });
  return (
    <>
      {menus.length > 0 && <div class="choices">{menus.slice(0, shownColumnsMax)}</div>}
      <details hidden={menus.length <= shownColumnsMax}>
        <summary>{plural(menus.length - shownColumnsMax, "more column")}</summary>
        <div class="choices">{menus.slice(shownColumnsMax)}</div>
      </details>
    </>
  );
}
