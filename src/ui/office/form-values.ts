/** Reads what was typed into a form. */
import { parseMinorUnits } from "../shared/format.ts";
import type { Api } from "../shared/market-data.ts";

/** A form's trimmed values, keyed by field name. A checkbox's value is `on` if checked, and empty otherwise. */
export type FormValues = Readonly<Record<string, string>>;

export function readFormValues(form: HTMLFormElement): FormValues {
  const fields = [...form.querySelectorAll<HTMLInputElement>("[name]")];
  const textOf = ({ type, checked, value }: HTMLInputElement): string =>
    type === "checkbox" && !checked ? "" : value.trim();
  return Object.fromEntries(fields.map((field) => [field.name, textOf(field)]));
}

/** Splits the content of a text area into trimmed, non-empty lines. */
export const nonEmptyLines = (text = ""): readonly string[] =>
  text.split("\n").flatMap((line) => line.trim() || []);

export const noteFromForm = ({ note }: FormValues): { readonly note?: string } => (note ? { note } : {});

export const restockFromForm = ({ writeOff }: FormValues): { readonly restock?: false } =>
  writeOff ? { restock: false } : {};

/** Describes the money that a request moves outside the provider. `method` may be another choice, which has none. */
export const movementFromForm = (
  method: string | undefined,
  { movementReference }: FormValues,
): { readonly movement?: NonNullable<Api["NewReturn"]["movement"]> } =>
  method === "cash" || method === "bank" || method === "chargeback"
    ? { movement: { method, ...(movementReference && { reference: movementReference }) } }
    : {};

/** The forms for exchanges and for sell orders lack the field `paidBack`. */
export const markFromForm = (values: FormValues): { readonly paidElsewhere?: boolean } =>
  values.paidBack === undefined
    ? {}
    : { paidElsewhere: values.paidBack !== "", ...movementFromForm(values.paidBack, values) };

/**
 * How a new order or an exchange's difference is paid. A payment at the provider is stated by its `reference` alone,
 * and a payment in parts by the movements that follow.
 */
export function paymentFromForm(values: FormValues): { readonly paid?: "elsewhere" | "unpaid" } {
  if (values.paid === "unpaid" || values.paid === "parts") return { paid: "unpaid" };
  const described = movementFromForm(values.paid, values);
  return described.movement ? { paid: "elsewhere", ...described } : {};
}

/** A row of `PickedItems`: the name of an item or a product, and its units. */
export type Picked = Readonly<{ name: string; units: number }>;

export const pickedFromForm = (text = ""): readonly Picked[] => JSON.parse(text || "[]");

export const amountFieldText = (minor: number, decimals: number): string =>
  (minor / 10 ** decimals).toFixed(decimals);

/** Parses a typed amount such as “12.50” into the currency's smallest unit. Throws an error to show to the user. */
export function parseAmountField(what: string, text: string, decimals: number): number {
  const minor = parseMinorUnits(text, decimals);
  if (minor === undefined)
    throw new Error(
      `The ${what} is not a valid amount. Write it as a number, such as ${(12).toFixed(decimals)}.`,
    );
  if (!Number.isSafeInteger(minor)) throw new Error(`The ${what} is too large.`);
  return minor;
}
