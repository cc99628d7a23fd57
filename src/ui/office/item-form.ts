/** The fields of items and products, and the requests that follow from what was typed. */
import { h, type JSX } from "preact";
import { minorOf } from "../shared/format.ts";
import { localTime } from "./days.ts";
import { Field, linesOf, type Values } from "./forms.ts";
import type { Api } from "./office.ts";

type Terms = NonNullable<Api["Item"]["productTerms"]>;

export function termFields(terms: Terms): readonly JSX.Element[] {
  return [
    h(Field, {
      label: "Most units in one order",
      name: "maxPerOrder",
      type: "number",
      min: 1,
      value: terms.maxPerOrder,
    }),
    h(Field, {
      label: "Most units for one customer",
      name: "maxPerCustomer",
      type: "number",
      min: 1,
      value: terms.maxPerCustomer,
    }),
    h(Field, {
      label: "On sale from",
      name: "availableFrom",
      type: "datetime-local",
      value: localTime(terms.availableFrom),
    }),
    h(Field, {
      label: "On sale until",
      name: "availableUntil",
      type: "datetime-local",
      value: localTime(terms.availableUntil),
    }),
    h(Field, {
      label: "Retired: it cannot be ordered",
      name: "retired",
      type: "checkbox",
      value: terms.retired ? "on" : "",
    }),
  ];
}

export function itemFields(item: Partial<Api["Item"]>, decimals: number): readonly JSX.Element[] {
  const price = item.priceMinor === undefined ? "" : (item.priceMinor / 10 ** decimals).toFixed(decimals);
  const options = Object.entries(item.options ?? {}).map(([name, value]) => `${name}: ${value}`);
  const uses = item.uses?.map(({ units, name }) => `${units} × ${name}`) ?? [];
  return [
    h(Field, { label: "Name", name: "name", value: item.name, required: true }),
    h(Field, { label: "Price", name: "price", value: price, required: true }),
    ...(item.id === undefined
      ? [h(Field, { label: "Units in stock", name: "quantity", type: "number", min: 0 })]
      : []),
    h(Field, { label: "Title", name: "title", value: item.title, required: item.title !== undefined }),
    h(Field, { label: "SKU or barcode", name: "sku", value: item.sku, required: item.sku !== undefined }),
    h(Field, { label: "Topic", name: "topic", value: item.topic, required: item.topic !== undefined }),
    h(Field, { label: "One unit is", name: "unit", value: item.unit, hint: "Such as g or pair" }),
    h(Field, { label: "Variant of the product", name: "product", value: item.product }),
    h(Field, {
      label: "Options",
      name: "options",
      type: "lines",
      value: options.join("\n"),
      hint: "One on each line, such as “size: 42”",
    }),
    h(Field, {
      label: "Uses other items",
      name: "uses",
      type: "lines",
      value: uses.join("\n"),
      hint: "For bundles and shared quotas. One on each line, such as “4 x Seat”",
    }),
    ...termFields(item),
  ];
}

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
    if (name === "retired") return [name, true];
    if (name.startsWith("available")) return [name, new Date(text).toISOString()];
    return [name, name === "quantity" || name.startsWith("max") ? Number(text) : text];
  };
  if (Object.keys(edited).length === 0) throw new Error("Nothing was edited.");
  return Object.fromEntries(Object.entries(edited).map(change));
}
