/** Small parts of the screens of Sell. */
import { type ComponentChildren, Fragment, h, type JSX } from "preact";
import type { Loaded } from "../shared/market-data.ts";
import { ActionButton, Empty, Outdated, Table } from "../shared/parts.ts";
import { saveFile } from "../shared/save-file.ts";
import { type Api, type Rows, useOffice, withQuery } from "./office.ts";

export function Link(props: {
  readonly to: string;
  readonly isCurrent?: boolean;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const href = useOffice().href(props.to);
  return h("a", { href, "aria-current": props.isCurrent ? "true" : undefined }, props.children);
}

/** An address that is too long for its cell breaks before the `@`. */
const breakable = (text: string): ComponentChildren =>
  text.split(/(?=@)/).map((part, i) => [i > 0 && h("wbr", null), part]);

export const customerLink = (customer: string | undefined, path = "/orders"): ComponentChildren =>
  customer === undefined ? "–" : h(Link, { to: withQuery(path, { customer }) }, breakable(customer));

export const itemLink = ({ id, name }: { readonly id: number; readonly name: string }): JSX.Element =>
  h(Link, { to: `/items/${id}` }, name);

/** Shows what `show` makes of the data, or that it is being loaded, or why it could not be. */
export function shown<Data>(
  { data, failure, reload }: Loaded<Data>,
  show: (data: Data) => ComponentChildren,
): JSX.Element {
  if (data !== undefined) return h(Fragment, null, h(Outdated, { failure }), show(data));
  if (failure === "") return h("p", { class: "empty", "aria-busy": true }, "Loading …");
  return h(
    "div",
    { class: "row empty" },
    h("p", { class: "failure", role: "alert" }, failure),
    h("button", { type: "button", onClick: reload }, "Try again"),
  );
}

/** `number` aligns it at its end. `extra` hides it on a phone. */
export type Column<Row> =
  | readonly [title: string, cell: (row: Row) => ComponentChildren, kind?: string]
  | false;

/** The first column names the row. `keyOf` keeps an open dialog with its row while rows come and go. */
export function List<Row>(props: {
  readonly label: string;
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  readonly empty: string;
  readonly keyOf?: (row: Row) => string | number;
}): JSX.Element {
  const { label, rows, empty, keyOf } = props;
  if (rows.length === 0) return h(Empty, null, empty);
  const columns = props.columns.filter((column) => column !== false);
  const classes = columns.map(([, , kind = "wraps"]) => kind);
  return h(
    Table,
    { label, columns: columns.map(([title]) => title), classes },
    rows.map((row, i) =>
      h(
        "tr",
        { key: keyOf?.(row) ?? i },
        columns.map(([title, cell], j) =>
          h(
            j === 0 ? "th" : "td",
            { key: title, class: classes[j], ...(j === 0 && { scope: "row" }) },
            cell(row),
          ),
        ),
      ),
    ),
  );
}

/** `cursor`: the parameter of the address that has the list's `next`. */
export function Pager(
  props: Pick<Rows<unknown>, "next"> & { readonly path: string; readonly cursor: string },
): JSX.Element {
  const { path, cursor, next } = props;
  const { query } = useOffice();
  const at = (value: typeof next): string =>
    withQuery(path, { ...Object.fromEntries(query), [cursor]: value });
  return h(
    "div",
    { class: "row pager" },
    query.has(cursor) && h(Link, { to: at(undefined) }, "First page"),
    next !== undefined && h(Link, { to: at(next) }, "Next page"),
  );
}

type Pairs = readonly (readonly [name: string, value: ComponentChildren])[];

/** Leaves out what has no value. `figures` shows them large, side by side. */
export function pairs(kind: "figures" | "facts", all: Pairs): JSX.Element {
  const known = all.filter(([, value]) => value !== undefined && value !== false && value !== "");
  return h(
    "dl",
    { class: kind },
    known.map(([name, value]) => h("div", { key: name }, h("dt", null, name), h("dd", null, value))),
  );
}

const tones: Readonly<Record<string, string>> = {
  ...{ placed: "good", active: "good", open: "good", added: "good" },
  ...{ paused: "odd", suspended: "odd", failing: "odd", returned: "odd", "partly returned": "odd" },
  ...{ failed: "bad", "sold out": "bad" },
};

export const badge = (status: string): JSX.Element =>
  h("span", { class: `badge ${tones[status] ?? ""}` }, status);

/** The screen's title, and what can be done there. */
export const heading = (title: string, ...actions: readonly ComponentChildren[]): JSX.Element =>
  h("div", { class: "heading" }, h("h1", null, title), h("div", { class: "row" }, ...actions));

export const screen = (...parts: readonly ComponentChildren[]): JSX.Element =>
  h("div", { class: "stack" }, ...parts);

export const card = (...parts: readonly ComponentChildren[]): JSX.Element =>
  h("div", { class: "card" }, ...parts);

export function actorText(by: Api["Actor"] | undefined): string {
  if (by === undefined) return "–";
  return by.buyer === undefined ? ({ local: "this machine" }[by.key] ?? by.key) : `the buyer ${by.buyer}`;
}

/** `path`: of a table in the API. */
export function ExportButton(props: {
  readonly label: string;
  readonly file: string;
  readonly path: string;
}): JSX.Element {
  const { request } = useOffice();
  const run = async (): Promise<void> => saveFile(props.file, (await request<Blob>("GET", props.path)).data);
  return h(ActionButton, { label: props.label, run });
}

/** A secret that the market tells only once. */
export function Secret(props: {
  readonly title: string;
  readonly secret: string;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { title, secret, children } = props;
  const { done } = useOffice();
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(secret);
    done("The secret was copied.");
  };
  return h(
    "section",
    { class: "card well", "aria-label": "New secret" },
    h("h2", null, title),
    h("p", null, "Copy it now. It is not shown again."),
    h(
      "div",
      { class: "remedy" },
      h("code", { class: "command" }, secret),
      h(ActionButton, { label: "Copy", run: copy }),
    ),
    children,
  );
}
