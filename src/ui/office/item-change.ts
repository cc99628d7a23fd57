/** Converts the form of an item or a product to the body of a request. */
import { minorOf } from "../shared/format.ts";
import { linesOf, type Values } from "./form-values.ts";

function optionOf(line: string): readonly [string, string] {
  const [, name, value] = /^(.+?)\s*:\s*(.+)$/.exec(line) ?? [];
  if (name === undefined || value === undefined)
    throw new Error(`Write the option “${line}” with a colon, such as “size: 42”.`);
  return [name, value];
}

function useOf(line: string): { readonly name: string; readonly units: number } {
  const [, units = "1", name = line] = /^(\d+)\s*[x×]\s+(.+)$/.exec(line) ?? [];
  return { name, units: Number(units) };
}

/** The body of a request from the fields that were edited. An emptied field removes its value. Throws a message for people. */
export function changeOf(edited: Values, decimals: number): object {
  const change = ([name, text]: readonly [string, string]): readonly [string, unknown] => {
    if (name === "price") {
      const minor = minorOf(text, decimals);
      if (minor === undefined)
        throw new Error(`Write the price as a number, such as ${(12).toFixed(decimals)}.`);
      return ["priceMinor", minor];
    }
    if (name === "options") return [name, Object.fromEntries(linesOf(text).map(optionOf))];
    if (text === "") return [name, null];
    if (name === "uses") return [name, linesOf(text).map(useOf)];
    if (name === "retired" || name === "hidden") return [name, true];
    if (name.startsWith("available")) return [name, new Date(text).toISOString()];
    return [name, name === "quantity" || name.startsWith("max") ? Number(text) : text];
  };
  if (Object.keys(edited).length === 0) throw new Error("Nothing was edited.");
  return Object.fromEntries(Object.entries(edited).map(change));
}
