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
 * value. Invalid input throws an error to show to the user.
 */
export function itemChangeBody(edited: FormValues, decimals: number): object {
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
  // The market checks this too, but its message has the API's field names, and times in UTC.
  if (edited.availableFrom && edited.availableUntil && edited.availableFrom > edited.availableUntil)
    throw new Error("The sale would end before it begins. Swap or correct its two times.");
  return Object.fromEntries(Object.entries(edited).map(change));
}
