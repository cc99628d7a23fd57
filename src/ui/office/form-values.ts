/** Reads what was typed into a form. */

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
