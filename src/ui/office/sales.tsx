/** The screens for sales with a waiting room: the list, the form for a new sale, and a running sale. */

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { present } from "../../lib/assert.ts";
import { highestPurchaseLimit } from "../../market/items/highest-purchase-limit.ts";
import { itemNameInUrl } from "../../market/values/names.ts";
import { formatInteger } from "../shared/format.ts";
import { ActionButton, Section } from "../shared/parts.tsx";
import { formatDateTime, toDateTimeInputValue } from "./days.ts";
import { type FormValues, type Picked, pickedFromForm } from "./form-values.ts";
import { DialogButton, Field } from "./forms.tsx";
import { PickedItems } from "./item-picker.tsx";
import {
  type Api,
  findDistinctRows,
  useApiGet,
  useApiList,
  useFoundRows,
  useOffice,
  useReloadedOnChange,
  withQuery,
} from "./office.ts";
import {
  Badge,
  DataTable,
  DescriptionList,
  Heading,
  itemLinkWithHiddenBadge,
  WhenLoaded,
} from "./pieces.tsx";
import { SaleWarnings, saleLink } from "./sale-warnings.tsx";
import { soldFigures } from "./sold-figures.ts";

type Sale = Api["Sale"];
type Item = Api["Item"];

const refreshMs = { sale: 1_000, list: 5_000 } as const;
/** The maximum number of items and products to look up for one sale. Each lookup takes a request. */
const nameLookupsMax = 20;

interface SaleTarget {
  readonly item?: string | undefined;
  readonly product?: string | undefined;
}

const saleItemPaths = (items: readonly string[], products: readonly string[]): readonly string[] =>
  [
    ...items.map((name) => `items/${itemNameInUrl(name)}`),
    ...products.map((product) => withQuery("items", { product })),
  ].slice(0, nameLookupsMax);

const useSaleItems = (items: readonly string[], products: readonly string[]) =>
  useFoundRows<Item>(saleItemPaths(items, products), ({ id }) => id);

/** Loads a sale together with its items, so that the page does not show their figures from different times. */
function useSaleWithItems(path: string) {
  const { request } = useOffice();
  const load = async (): Promise<Sale & { readonly rows: readonly Item[] }> => {
    const { data } = await request<Sale>("GET", path);
    const paths = saleItemPaths(data.items, data.products);
    return { ...data, rows: await findDistinctRows<Item>(request, paths, ({ id }) => id) };
  };
  return useReloadedOnChange(path, load, refreshMs.sale);
}

/** Returns the sales whose queue the item's buyers must pass: for the item, for its product, or for what it uses. */
export function useSalesOfItem(item: Item): readonly Sale[] {
  const { data: used = [] } = useSaleItems(namesOf(item.uses ?? []), []);
  const { data } = useApiList<Sale>((after) => withQuery("sales", { limit: 1_000, after }), Infinity);
  const sells = ({ items, products }: Sale): boolean =>
    [item, ...used].some(({ name, product = "" }) => items.includes(name) || products.includes(product));
  return data?.rows.filter((sale) => sale.status !== "ended" && sells(sale)) ?? [];
}

const namesOf = (rows: readonly Picked[]): readonly string[] => rows.map(({ name }) => name);

/**
 * The fields for a new sale's items and products. "Units per buyer" defaults to the highest purchase limit among them.
 */
function SaleItemFields({ item, product }: SaleTarget): JSX.Element {
  const [items, setItems] = useState<readonly Picked[]>(item ? [{ name: item, units: 1 }] : []);
  const [products, setProducts] = useState<readonly Picked[]>(product ? [{ name: product, units: 1 }] : []);
  const { data = [] } = useSaleItems(namesOf(items), namesOf(products));
  return (
    <>
      <PickedItems
        label="Items"
        name="items"
        value={items}
        onChange={setItems}
        withoutUnits
        hint="You can paste a list, with one name or SKU on each line."
      />
      <PickedItems
        label="Products"
        name="products"
        of="product"
        value={products}
        onChange={setProducts}
        withoutUnits
        hint="Each with all its variants"
      />
      <Field
        label="Units per buyer"
        name="unitsPerBuyer"
        type="number"
        min={1}
        value={highestPurchaseLimit(data)}
        hint="The most that one buyer can take. The queue keeps this many units for each buyer it lets in. If empty, any default of the market applies."
      />
    </>
  );
}

const admissionPacingLabels = {
  scarcest: "Strict: in order, by the scarcest item",
  total: "Fast: by the total stock",
} as const;

const AdmissionPacingField = ({ value }: { readonly value?: string | undefined }): JSX.Element => (
  <Field
    label="Pacing"
    name="pacing"
    value={value}
    options={Object.entries({
      ...(value === undefined && { "": "Choose later (fast until then)" }),
      ...admissionPacingLabels,
    })}
    hint="For several items or sizes. In a fast sale, a later buyer can take the last of a size. In a strict one, a leftover size lets in one buyer at a time."
  />
);

export function NewSaleDialog({ item, product }: SaleTarget): JSX.Element | null {
  const { request, may, go } = useOffice();
  const run = async (values: FormValues): Promise<string> => {
    const { name, opensAt, seconds } = values;
    const [items, products] = [
      namesOf(pickedFromForm(values.items)),
      namesOf(pickedFromForm(values.products)),
    ];
    if (items.length + products.length === 0)
      throw new Error("The sale has nothing to sell. Pick at least one item or product.");
    await request("POST", "sales", {
      ...{ name, admissionSeconds: Number(seconds) },
      ...(items.length > 0 && { items }),
      ...(products.length > 0 && { products }),
      ...(values.presale && { presale: true }),
      ...(values.unitsPerBuyer && { unitsPerBuyer: Number(values.unitsPerBuyer) }),
      ...(values.pacing && { pacing: values.pacing }),
      ...(opensAt && { opensAt: new Date(opensAt).toISOString() }),
    });
    go(withQuery("/sales", { name }));
    return `The sale ${name} is created.`;
  };
  if (!may("stock")) return null;
  return (
    <DialogButton
      label="Open a sale"
      submit="Create the sale"
      run={run}
      {...((item ?? product) === undefined && { kind: "primary" })}
    >
      <p>
        From now on, buyers of these items wait in a queue, and are let in as units are free. Prices stay as
        they are. Your shop's website must support the queue, or nobody can buy them.
      </p>
      <Field label="Name of the sale" name="name" required />
      <Field label="Opens at" name="opensAt" type="datetime-local" hint="Empty: now" />
      <SaleItemFields item={item} product={product} />
      <AdmissionPacingField />
      <Field
        label="Seconds to order, once it is a buyer's turn"
        name="seconds"
        type="number"
        value={120}
        min={10}
        max={900}
        required
      />
      <Field
        label="Presale: your shop's server may let customers past the queue"
        name="presale"
        type="checkbox"
      />
    </DialogButton>
  );
}

function SaleItems({ items, products, rows }: Sale & { readonly rows: readonly Item[] }): JSX.Element {
  const { caller } = useOffice();
  const names = items.length + products.length;
  return (
    <Section title="Its items" aside={names > nameLookupsMax && `the first ${nameLookupsMax} of ${names}`}>
      <p class="muted">
        These are all units of each item. The queue gets none that are offered to a waiting list, and none of
        an item that is no longer on sale, or that is hidden while others are not.
      </p>
      <DataTable<Item>
        label="Items of the sale"
        rows={rows}
        keyOf={({ id }) => id}
        empty="It has no items."
        columns={[
          ["Item", itemLinkWithHiddenBadge],
          ["Available", ({ quantity }) => formatInteger(quantity), "number"],
          ["Held", ({ held }) => formatInteger(held), "number"],
          ...soldFigures(caller).map((figure) => [...figure, "number"] as const),
        ]}
      />
    </Section>
  );
}

function SalePage({ name }: { readonly name: string }): JSX.Element {
  const { request, edit, may, done } = useOffice();
  const path = `sales/${encodeURIComponent(name)}`;
  const loaded = useSaleWithItems(path);
  const isRunning = may("stock") && (loaded.data?.status ?? "ended") !== "ended";
  const change = async (action: string): Promise<string> => {
    const { data } = await request<Sale>("POST", `${path}/${action}`, {});
    return `The sale ${name} is ${data.status}.`;
  };
  const save = (changes: object) => edit<Sale>(path, present(loaded.data, "the sale"), changes);
  const reschedule = async (_: FormValues, { opensAt }: FormValues): Promise<string> => {
    // Reject a time in the past: the market would open the sale at once, which cannot be undone.
    if (opensAt && new Date(opensAt).getTime() < Date.now())
      throw new Error("The opening time is in the past. Choose a later time.");
    const data = await save(opensAt ? { opensAt: new Date(opensAt).toISOString() } : {});
    return `The opening of ${name} is moved to ${formatDateTime(data.opensAt)}.`;
  };
  const pace = async (_: FormValues, edited: FormValues): Promise<string> => {
    const { pacing } = await save(edited);
    return `The sale ${name} is ${pacing === "total" ? "fast" : "strict"} now.`;
  };
  const [label, action] = loaded.data?.status === "paused" ? ["Resume", "resume"] : ["Pause", "pause"];
  const known = (count: number | undefined): string | undefined =>
    count === undefined ? undefined : formatInteger(count);
  return (
    <div class="stack">
      <Heading title={name}>
        {isRunning && loaded.data?.seed === undefined && (
          <DialogButton label="Move the opening" submit="Save" run={reschedule}>
            <p>Buyers who wait keep their places.</p>
            <Field
              label="Opens at"
              name="opensAt"
              type="datetime-local"
              value={toDateTimeInputValue(loaded.data?.opensAt)}
              required
            />
          </DialogButton>
        )}
        {isRunning && loaded.data?.unitsPerBuyer !== undefined && (
          <DialogButton label="Change the pacing" submit="Save" run={pace}>
            <p>Buyers keep their places and admissions.</p>
            <AdmissionPacingField value={loaded.data.pacing} />
          </DialogButton>
        )}
        {isRunning && <ActionButton label={label} run={async () => done(await change(action))} />}
        {isRunning && (
          <DialogButton label="End the sale" kind="danger" run={() => change("end")}>
            <p>The queue is dissolved, and anybody can buy what is left. An ended sale cannot be resumed.</p>
            <p>
              In a queue of many thousands, buyers hear of the end up to ten minutes late. Let a new sale for
              them open after that.
            </p>
          </DialogButton>
        )}
      </Heading>
      <SaleWarnings sale={loaded.data?.name ?? name} />
      <WhenLoaded loaded={loaded}>
        {(sale) => (
          <>
            <div class="card">
              <DescriptionList
                kind="figures"
                pairs={[
                  ["Buyers waiting", known(sale.waiting)],
                  ["Admitted so far", known(sale.admitted)],
                  ["Buyers", known(sale.buyers)],
                  ["Presale admissions", known(sale.issued)],
                  ["Held for the queue", known(sale.held)],
                  ["Available to the queue", known(sale.available)],
                ]}
              />
              <DescriptionList
                kind="facts"
                pairs={[
                  [
                    "Status",
                    <>
                      <Badge status={sale.status} />
                      {sale.status === "paused" && " Nobody more is admitted, and nobody loses their place."}
                      {sale.admitsIn !== undefined &&
                        sale.status === "open" &&
                        ` Admissions wait ${formatInteger(sale.admitsIn)} s, until all waiting buyers have checked their places.`}
                    </>,
                  ],
                  ["Opening", formatDateTime(sale.opensAt)],
                  ["An admission lasts", `${sale.admissionSeconds} seconds`],
                  ["Units per buyer", known(sale.unitsPerBuyer)],
                  ["Pacing", sale.pacing && admissionPacingLabels[sale.pacing]],
                ]}
              />
            </div>
            <SaleItems {...sale} />
          </>
        )}
      </WhenLoaded>
    </div>
  );
}

const shortList = (names: readonly string[]): string =>
  names.slice(0, 5).join(", ") + (names.length > 5 ? ` and ${names.length - 5} more` : "");

function SaleList(): JSX.Element {
  const sales = useApiGet<readonly Sale[]>("sales?limit=1000", refreshMs.list);
  return (
    <div class="stack">
      <Heading title="Sales">
        <NewSaleDialog />
      </Heading>
      <p class="muted">
        A sale puts a fair queue before scarce items. For a price or a selling period, edit the item.
      </p>
      <SaleWarnings />
      <div class="card">
        <WhenLoaded loaded={sales}>
          {(all) => (
            <DataTable<Sale>
              label="Sales"
              rows={all.toReversed()}
              empty="There is no sale yet."
              columns={[
                // If several sales have had the same name, the link leads to the newest.
                [
                  "Sale",
                  (sale) =>
                    sale === all.findLast(({ name }) => name === sale.name) ? saleLink(sale.name) : sale.name,
                ],
                ["Status", ({ status }) => <Badge status={status} />, "plain"],
                ["Opening", ({ opensAt }) => formatDateTime(opensAt), "extra"],
                ["Items", ({ items, products }) => shortList([...products, ...items]), "wraps extra"],
                ["Buyers", ({ buyers = 0 }) => formatInteger(buyers), "number"],
              ]}
            />
          )}
        </WhenLoaded>
      </div>
    </div>
  );
}

export function SalesScreen(): JSX.Element {
  const name = useOffice().query.get("name");
  if (name === null) return <SaleList />;
  return <SalePage name={name} />;
}
