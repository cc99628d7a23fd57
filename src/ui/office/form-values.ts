/** Reads what was typed into a form. */
import { parseMinorUnits } from "../shared/format.ts";

/** The fields' texts, keyed by name, without spaces at the ends. A checkbox has `on` or nothing. */
export type Values = Readonly<Record<string, string>>;

export function valuesOf(form: HTMLFormElement): Values {
  const fields = [...form.querySelectorAll<HTMLInputElement>("[name]")];
  const textOf = ({ type, checked, value }: HTMLInputElement): string =>
    type === "checkbox" && !checked ? "" : value.trim();
  return Object.fromEntries(fields.map((field) => [field.name, textOf(field)]));
}

/** The lines of a text area. */
export const linesOf = (text = ""): readonly string[] =>
  text.split("\n").flatMap((line) => line.trim() || []);

export const noteOf = ({ note }: Values): { readonly note?: string } => (note ? { note } : {});

export const restockOf = ({ writeOff }: Values): { readonly restock?: false } =>
  writeOff ? { restock: false } : {};

/** Reads a line such as “4 x Seat”. */
export function unitsOfLine(line: string): { readonly name: string; readonly units: number } {
  const [, units = "1", name = line] = /^(\d+)\s*[x×]\s+(.+)$/.exec(line) ?? [];
  return { name, units: Number(units) };
}

/** An amount in the currency's smallest unit. Throws a message for people. */
export function amountOf(what: string, text: string, decimals: number): number {
  const minor = parseMinorUnits(text, decimals);
  if (minor === undefined)
    throw new Error(`Write the ${what} as a number, such as ${(12).toFixed(decimals)}.`);
  return minor;
}
