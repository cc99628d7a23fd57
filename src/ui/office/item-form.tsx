/** The form fields for editing items and products, and the labels that the import shares with them. */

import type { JSX, RenderableProps } from "preact";
import {
  productTermNames,
  type TermName,
  termDeclarations,
  termsWith,
} from "../../market/items/term-declarations.ts";
import { inDisplayOrder, termLabels } from "../model/term-labels.ts";
import { toDateTimeInputValue } from "./days.ts";
import { Field } from "./forms.tsx";
import { ItemPicker, PickedItems } from "./item-picker.tsx";
import { type Api, useOffice } from "./office.ts";

/** If the type check misses a term here, run `npm run api-types`. */
export type Terms = Pick<Api["Item"], TermName>;

export const itemFieldLabels = {
  name: "Name",
  sku: "SKU or barcode",
  price: "Price",
  quantity: "Units in stock",
  location: "Location",
  title: "Title",
  topic: "Topic",
  product: "Variant of the product",
  options: "Options",
  uses: "Uses other items",
  ...Object.fromEntries(Object.entries(termLabels).map(([name, { label }]) => [name, label])),
} as const;

const named = (name: keyof typeof itemFieldLabels) => ({ name, label: itemFieldLabels[name] });

const inputsByKind = {
  flag: { type: "checkbox" },
  setting: { type: "checkbox" },
  count: { type: "number", min: 1 },
  time: { type: "datetime-local" },
  text: {},
} as const;

export const termFields = (names: readonly TermName[], terms: Terms): JSX.Element[] =>
  inDisplayOrder(names).map((name) => {
    const { fact: _, ...texts } = termLabels[name];
    const { kind } = termDeclarations[name];
    const value = terms[name] === false ? undefined : terms[name]?.toString();
    const shown = kind === "time" ? toDateTimeInputValue(value) : value;
    return <Field key={name} name={name} {...texts} {...inputsByKind[kind]} value={shown} />;
  });

/** `children` follow the initial stock of a new item. */
export function ItemFields({ item, children }: RenderableProps<{ item: Partial<Api["Item"]> }>): JSX.Element {
  const { decimals } = useOffice().caller;
  const price = item.priceMinor === undefined ? "" : (item.priceMinor / 10 ** decimals).toFixed(decimals);
  const options = Object.entries(item.options ?? {})
    .map(([name, value]) => `${name}: ${value}`)
    .join("\n");
  const uses = item.uses?.map(({ name, units }) => ({ name, units }));
  return (
    <>
      <Field {...named("name")} value={item.name} required />
      <Field {...named("price")} value={price} required />
      {!item.id && <Field {...named("quantity")} type="number" min={0} hint="Leave it empty for a bundle" />}
      {children}
      {(["title", "sku", "topic"] as const).map((name) => (
        <Field key={name} {...named(name)} value={item[name]} required={item[name] !== undefined} />
      ))}
      {termFields(termsWith("merge", "none"), item)}
      <ItemPicker {...named("product")} of="product" value={item.product} />
      <Field {...named("options")} type="lines" value={options} hint="One on each line, such as “size: 42”" />
      <PickedItems {...named("uses")} value={uses} hint="For bundles and shared quotas" />
      {item.productTerms && (
        <p>
          The terms below include those of {item.product}, and the stricter one applies. To lift those, edit
          the product's terms.
        </p>
      )}
      {item.uses && (
        <p>
          The terms below include those of the used items that cover bundles. To lift those, edit these items.
        </p>
      )}
      {termFields(productTermNames, item)}
    </>
  );
}
