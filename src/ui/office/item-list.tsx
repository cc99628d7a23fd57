/** Lists all items, or the variants of one product together with the product's purchase limits and sale dates. */

import type { ComponentChildren, JSX } from "preact";
import { present } from "../../lib/assert.ts";
import {
  editableProductTermNames,
  productTermNames,
  type TermName,
  termKindOf,
} from "../../market/items/term-declarations.ts";
import { inDisplayOrder, termLabels } from "../model/term-labels.ts";
import { formatInteger } from "../shared/format.ts";
import { Section } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field, FilterForm, LocationField } from "./forms.tsx";
import { itemChangeBody } from "./item-change.ts";
import { ItemFields, type Terms, termFields } from "./item-form.tsx";
import {
  type Api,
  findRows,
  useApiGet,
  useApiList,
  useOffice,
  useReloadedOnChange,
  withQuery,
} from "./office.ts";
import {
  Badge,
  DataTable,
  DescriptionList,
  ExportButton,
  Heading,
  itemLinkWithHiddenBadge,
  Link,
  type NameValuePairs,
  Pager,
  WhenLoaded,
} from "./pieces.tsx";
import { NewSaleDialog } from "./sales.tsx";
import { soldFigures } from "./sold-figures.ts";

type Item = Api["Item"];

export const lowStockThreshold = 5;
const rowsPerPage = 50;
const refreshMs = 10_000;

export const renderAvailableUnits = ({ quantity }: Item): ComponentChildren =>
  quantity === 0 ? (
    <Badge status="sold out" />
  ) : (
    <span class={quantity <= lowStockThreshold ? "odd" : ""}>{formatInteger(quantity)}</span>
  );

export const productLink = (product: string | undefined): ComponentChildren =>
  product && <Link to={withQuery("/items", { product })}>{product}</Link>;

export const termRows = (names: readonly TermName[], terms: Terms): NameValuePairs =>
  inDisplayOrder(names).map((name) => {
    const [label, text = "yes"] = termLabels[name].fact ?? [termLabels[name].label];
    const value = terms[name] === true ? text : terms[name];
    return [label, value && termKindOf(name) === "time" ? formatDateTime(String(value)) : value];
  });

function ProductTermsOfSale({ name }: { readonly name: string }): JSX.Element {
  const { edit, may, go } = useOffice();
  const path = `product-groups/${encodeURIComponent(name)}`;
  const product = useApiGet<Api["Product"]>(path);
  const save = (changes: object) => edit(path, present(product.data, "the product"), changes);
  const run = async (_: FormValues, edited: FormValues): Promise<string> => {
    await save(itemChangeBody(edited, 0));
    return `The terms of ${name} are saved.`;
  };
  const rename = async (_: FormValues, edited: FormValues): Promise<string> => {
    const data = await save(edited);
    go(withQuery("/items", { product: data.name }));
    return `${name} is now called ${data.name}.`;
  };
  const actions = may("stock") && product.data && (
    <div class="row">
      <DialogButton label="Rename the product" submit="Rename" run={rename}>
        <p>It keeps its terms, its sale, and what each customer has bought. Its items keep their names.</p>
        <Field label="Name" name="name" value={name} required />
      </DialogButton>
      <DialogButton label="Edit the terms" submit="Save" run={run}>
        {termFields(editableProductTermNames, product.data)}
      </DialogButton>
    </div>
  );
  return (
    <Section title="Terms of all variants together" aside={actions}>
      <WhenLoaded loaded={product}>
        {(data) => (
          <DescriptionList
            kind="facts"
            pairs={[["Variants", data.variants], ...termRows(productTermNames, data)]}
          />
        )}
      </WhenLoaded>
    </Section>
  );
}

export function ItemList(): JSX.Element {
  const { query, money, may, request, go, caller } = useOffice();
  const { q, sku, product, sort, show, after } = Object.fromEntries(query);
  const shownOnly = { low: { maxQuantity: lowStockThreshold }, retired: { retired: "true" } }[show ?? ""];
  const filters = {
    q,
    ...(q && { searchSkus: "true", searchWords: "true" }),
    product,
    sort,
    ...shownOnly,
    limit: rowsPerPage,
  };
  const list = useApiList<Item>(
    (next = after) => withQuery("items", sku ? { sku } : { ...filters, after: next }),
    rowsPerPage,
    refreshMs,
  );
  const { data: locations } = useApiGet<readonly Api["Location"][]>("locations");
  const { data: defaults } = useReloadedOnChange(`defaults of ${product}`, async () => {
    if (!may("stock")) return undefined;
    const { data } = await request<Partial<Item>>("GET", "item-defaults");
    if (!product) return data;
    // A new variant inherits the shipping setting of the product's other variants, even if the list does not show them.
    const variants = await findRows<Item>(request, withQuery("items", { product, limit: rowsPerPage }));
    const requiresShipping = variants.some((item) => item.requiresShipping);
    return { ...data, product, ...(variants.length > 0 && { requiresShipping }) };
  });
  const add = async (values: FormValues): Promise<string> => {
    if (values.location === "" && Number(values.quantity) > 0)
      throw new Error("The shop has several locations. Choose the one at which the units lie.");
    const given = Object.fromEntries(Object.entries(values).filter(([, text]) => text !== ""));
    const body = {
      ...(given.uses === undefined && { quantity: 0 }),
      ...(defaults?.requiresShipping && { requiresShipping: false }),
      ...(defaults?.coversBundles && { coversBundles: false }),
      ...itemChangeBody(given, caller.decimals),
    };
    const { data } = await request<Item>("POST", "items", body);
    go(`/items/${data.id}`);
    return `${data.name} is added.`;
  };
  return (
    <div class="stack">
      <Heading title={product ?? "Items"}>
        {defaults && locations && (
          <DialogButton
            label={product ? "Add a variant" : "Add an item"}
            submit="Add it"
            kind="primary"
            run={add}
          >
            <ItemFields item={defaults}>
              <LocationField label="Location" name="location" among={locations} required={false} />
            </ItemFields>
          </DialogButton>
        )}
        {product ? (
          <NewSaleDialog product={product} />
        ) : (
          may("read", "stock") && (
            <ExportButton label="Export all items" file="items.csv" path="items?format=csv" />
          )
        )}
      </Heading>
      {product && <ProductTermsOfSale name={product} />}
      <div class="card">
        {!product && (
          <FilterForm
            path="/items"
            fields={[
              { label: "Name, title or SKU", name: "q" },
              { label: "Exact SKU or barcode", name: "sku" },
              {
                label: "Show",
                name: "show",
                options: [
                  ["", "all on offer"],
                  ["low", "running low"],
                  ["retired", "retired"],
                ],
              },
              {
                label: "Sort by",
                name: "sort",
                options: [
                  ["", "date added"],
                  ["name", "name"],
                  ["stock", "lowest stock"],
                  ["sales", "most traded"],
                ],
              },
            ]}
          />
        )}
        <WhenLoaded loaded={list}>
          {({ rows, next }) => (
            <>
              <DataTable<Item>
                label="Items"
                rows={rows}
                empty={
                  query.size === 0 ? "There are no items yet. Add one, or import a file." : "No item matches."
                }
                columns={[
                  [
                    "Item",
                    (item) => (
                      <>
                        {itemLinkWithHiddenBadge(item)}
                        {item.title !== item.name && <small>{item.title}</small>}
                      </>
                    ),
                  ],
                  !product &&
                    rows.some((item) => item.product) && [
                      "Product",
                      (item) => productLink(item.product),
                      "wraps extra",
                    ],
                  rows.some((item) => item.sku) && ["SKU", (item) => item.sku, "wraps extra"],
                  ["Price", ({ priceMinor }) => money(priceMinor), "number"],
                  ["Available", renderAvailableUnits, "number"],
                  ["Held", ({ held }) => formatInteger(held), "number extra"],
                  ...soldFigures(caller).map((figure) => [...figure, "number extra"] as const),
                ]}
              />
              <Pager path="/items" cursor="after" next={next} />
            </>
          )}
        </WhenLoaded>
      </div>
    </div>
  );
}
