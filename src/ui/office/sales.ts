/** Sales with a waiting room: the list, a new one, and one as it runs. */
import { h, type JSX } from "preact";
import { formatInteger } from "../shared/format.ts";
import { ActionButton, Section } from "../shared/parts.ts";
import { when } from "./days.ts";
import { DialogButton, Field, linesOf, type Values } from "./forms.ts";
import { type Api, useCurrent, useOffice, useRead, withQuery } from "./office.ts";
import { badge, card, heading, itemLink, Link, List, pairs, screen, shown } from "./pieces.ts";

type Sale = Api["Sale"];
type Item = Api["Item"];

const refreshMs = { sale: 1_000, items: 3_000, list: 5_000 } as const;
/** Each of a sale's items and products takes a request. */
const namesRead = 20;

interface SaleOf {
  readonly item?: string;
  readonly product?: string;
}

export function NewSale({ item, product }: SaleOf): JSX.Element | null {
  const { request, may, go } = useOffice();
  const run = async (values: Values): Promise<string> => {
    const { name, opensAt, seconds } = values;
    const [items, products] = [linesOf(values.items), linesOf(values.products)];
    if (items.length + products.length === 0) throw new Error("Name at least one item or product.");
    await request("POST", "sales", {
      ...{ name, admissionSeconds: Number(seconds) },
      ...(items.length > 0 && { items }),
      ...(products.length > 0 && { products }),
      ...(opensAt && { opensAt: new Date(opensAt).toISOString() }),
    });
    go(withQuery("/sales", { name }));
    return `The sale ${name} is created.`;
  };
  if (!may("stock")) return null;
  return h(
    DialogButton,
    {
      label: "Open a sale",
      submit: "Create the sale",
      run,
      ...((item ?? product) === undefined && { kind: "primary" }),
    },
    h(
      "p",
      null,
      "From now on, buyers of these items wait in a queue, and are let in as units are free. Prices stay as they are. Your shop's website must support the queue, or nobody can buy them.",
    ),
    h(Field, { label: "Name of the sale", name: "name", required: true }),
    h(Field, { label: "Opens at", name: "opensAt", type: "datetime-local", hint: "Empty: now" }),
    h(Field, {
      label: "Items",
      name: "items",
      type: "lines",
      value: item,
      hint: "One name on each line. An item's page fills this in for you.",
    }),
    h(Field, {
      label: "Products",
      name: "products",
      type: "lines",
      value: product,
      hint: "Each with all its variants",
    }),
    h(Field, {
      label: "Seconds to order, once it is a buyer's turn",
      name: "seconds",
      type: "number",
      value: 120,
      min: 10,
      max: 900,
      required: true,
    }),
  );
}

function SaleItems({ sale: { items, products } }: { readonly sale: Sale }): JSX.Element {
  const { request } = useOffice();
  const paths = [
    ...items.map((name) => `items/${encodeURIComponent(name)}`),
    ...products.map((product) => withQuery("items", { product })),
  ];
  const load = async (): Promise<readonly Item[]> => {
    const replies = paths.slice(0, namesRead).map((path) => request<Item | Item[]>("GET", path));
    const all = (await Promise.all(replies)).flatMap(({ data }) => data);
    return [...new Map(all.map((item) => [item.id, item])).values()];
  };
  const loaded = useCurrent(paths.join(), load, refreshMs.items);
  return h(
    Section,
    { title: "Its items", aside: paths.length > namesRead && `the first ${namesRead} of ${paths.length}` },
    shown(loaded, (rows) =>
      h(List<Item>, {
        label: "Items of the sale",
        rows,
        empty: "It has no items.",
        columns: [
          ["Item", itemLink],
          ["Available", ({ quantity }) => formatInteger(quantity), "number"],
          ["Held", ({ held }) => formatInteger(held), "number"],
          ["Sold", ({ unitsSold }) => formatInteger(unitsSold), "number"],
        ],
      }),
    ),
  );
}

function SalePage({ name }: { readonly name: string }): JSX.Element {
  const { request, may, done } = useOffice();
  const path = `sales/${encodeURIComponent(name)}`;
  const loaded = useRead<Sale>(path, refreshMs.sale);
  const isRunning = may("stock") && (loaded.data?.status ?? "ended") !== "ended";
  const change = async (verb: string): Promise<string> => {
    const { data } = await request<Sale>("POST", `${path}/${verb}`, {});
    return `The sale ${name} is ${data.status}.`;
  };
  const [label, verb] = loaded.data?.status === "paused" ? ["Resume", "resume"] : ["Pause", "pause"];
  const known = (count: number | undefined): string | undefined =>
    count === undefined ? undefined : formatInteger(count);
  return screen(
    heading(
      name,
      isRunning && h(ActionButton, { label, run: async () => done(await change(verb)) }),
      isRunning &&
        h(
          DialogButton,
          { label: "End the sale", kind: "danger", run: () => change("end") },
          h(
            "p",
            null,
            "The queue is dissolved, and anybody can buy what is left. An ended sale cannot be resumed.",
          ),
        ),
    ),
    shown(loaded, (sale) => [
      card(
        pairs("figures", [
          ["Buyers waiting", known(sale.waiting)],
          ["Admitted so far", known(sale.admitted)],
          ["Have bought or hold", known(sale.buyers)],
          ["Units held", known(sale.held)],
          ["Units available", known(sale.available)],
        ]),
        pairs("facts", [
          [
            "Status",
            [
              badge(sale.status),
              sale.status === "paused" && " Nobody more is admitted, and nobody loses their place.",
            ],
          ],
          ["Opening", when(sale.opensAt)],
          ["An admission lasts", `${sale.admissionSeconds} seconds`],
        ]),
      ),
      h(SaleItems, { sale }),
    ]),
  );
}

function SaleList(): JSX.Element {
  const sales = useRead<readonly Sale[]>("sales?limit=1000", refreshMs.list);
  return screen(
    heading("Sales", h<SaleOf>(NewSale, null)),
    h(
      "p",
      { class: "muted" },
      "A sale puts a fair queue before scarce items. For a price or a selling period, edit the item.",
    ),
    card(
      shown(sales, (all) =>
        h(List<Sale>, {
          label: "Sales",
          rows: all.toReversed(),
          empty: "There is no sale yet.",
          columns: [
            // A name that was used again leads to its newest sale.
            [
              "Sale",
              (sale) =>
                sale === all.findLast(({ name }) => name === sale.name)
                  ? h(Link, { to: withQuery("/sales", { name: sale.name }) }, sale.name)
                  : sale.name,
            ],
            ["Status", ({ status }) => badge(status), "plain"],
            ["Opening", ({ opensAt }) => when(opensAt), "extra"],
            ["Of", ({ items, products }) => [...products, ...items].join(", "), "wraps extra"],
            ["Buyers", ({ buyers }) => formatInteger(buyers), "number"],
          ],
        }),
      ),
    ),
  );
}

export function Sales(): JSX.Element {
  const name = useOffice().query.get("name");
  if (name === null) return h(SaleList, {});
  return h(SalePage, { name });
}
