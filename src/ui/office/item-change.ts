import { termKindOf } from "../../market/items/term-declarations.ts";
import { type FormValues, nonEmptyLines, parseAmountField, pickedFromForm } from "./form-values.ts";

function parseOptionLine(line: string): readonly [string, string] {
  const [, name, value] = /^(.+?)\s*:\s*(.+)$/.exec(line) ?? [];
  if (name === undefined || value === undefined)
    throw new Error(`Write the option “${line}” with a colon, such as “size: 42”.`);
  return [name, value];
}

/**
 * Builds the request body for an item from the edited form fields. An emptied field becomes `null`, which removes the
 * value. Invalid input throws an error to show to the user. `product` is that of the item before the edit.
 */
export function itemChangeBody(edited: FormValues, decimals: number, product?: string): object {
  const change = ([name, text]: readonly [string, string]): readonly [string, unknown] => {
    if (name === "price") return ["priceMinor", parseAmountField(name, text, decimals)];
    if (name === "options") return [name, Object.fromEntries(nonEmptyLines(text).map(parseOptionLine))];
    if (name === "force") return [name, text !== ""];
    if (text === "") return [name, null];
    if (name === "uses") return [name, pickedFromForm(text)];
    const kind = termKindOf(name);
    if (kind === "flag" || kind === "setting") return [name, true];
    if (kind === "time") return [name, new Date(text).toISOString()];
    return [name, name === "quantity" || kind === "count" ? Number(text) : text];
  };
  // The market checks these too, but its messages have the API's field names, and times in UTC.
  if (edited.availableFrom && edited.availableUntil && edited.availableFrom > edited.availableUntil)
    throw new Error("The sale would end before it begins. Swap or correct its two times.");
  if (edited.options && !(edited.product ?? product))
    throw new Error("Only a variant has options. Fill in “Variant of the product”, or empty “Options”.");
  // Leaving a product removes the options, and the market takes none without a product.
  const { options: _, ...withoutOptions } = edited;
  return Object.fromEntries(Object.entries(edited.product === "" ? withoutOptions : edited).map(change));
}
