/** Small components that the back office screens share. */

import type { ComponentChildren, JSX, RenderableProps } from "preact";
import type { LoadState } from "../shared/market-data.ts";
import { ActionButton, EmptyState, StaleDataWarning, Table } from "../shared/parts.tsx";
import { saveFile } from "../shared/save-file.ts";
import { type Api, type PagedRows, useOffice, withQuery } from "./office.ts";
import type { ReceiptRow } from "./receipt.ts";

export function Link(props: RenderableProps<{ to: string; isCurrent?: boolean }>): JSX.Element {
  const href = useOffice().href(props.to);
  return (
    <a href={href} aria-current={props.isCurrent ? "true" : undefined}>
      {props.children}
    </a>
  );
}

/** Allows a line break before the `@`, so that a long email address fits into a table cell. */
const withLineBreakBeforeAtSign = (text: string): ComponentChildren =>
  text.split(/(?=@)/).map((part, i) => (
    <>
      {i > 0 && <wbr />}
      {part}
    </>
  ));

export const customerLink = (customer: string | undefined, path = "/orders"): ComponentChildren =>
  customer === undefined ? (
    "–"
  ) : (
    <Link to={withQuery(path, { customer })}>{withLineBreakBeforeAtSign(customer)}</Link>
  );

export const itemLink = ({ id, name }: { readonly id: number; readonly name: string }): JSX.Element => (
  <Link to={`/items/${id}`}>{name}</Link>
);

export const orderLink = (number: number | undefined): JSX.Element | false =>
  number !== undefined && <Link to={`/orders/${number}`}>#{number}</Link>;

/** Shows a loading indicator or the load error until data arrives, and then renders `children(data)`. */
export function WhenLoaded<Data>(props: {
  readonly loaded: LoadState<Data>;
  readonly children?: (data: Data) => ComponentChildren;
}): JSX.Element {
  const { data, failure, reload } = props.loaded;
  if (data !== undefined)
    return (
      <>
        <StaleDataWarning failure={failure} />
        {props.children?.(data)}
      </>
    );
  if (failure === "")
    return (
      <p class="empty" aria-busy="true">
        Loading …
      </p>
    );
  return (
    <div class="row empty">
      <p class="failure" role="alert">
        {failure}
      </p>
      <button type="button" onClick={reload}>
        Try again
      </button>
    </div>
  );
}

/**
 * A column of a table, or `false` to omit it. `kind` is a CSS class: `number` right-aligns, and `extra` hides it on
 * phones.
 */
export type Column<Row> =
  readonly [title: string, cell: (row: Row) => ComponentChildren, kind?: string] | false;

/**
 * Renders rows as a table whose first column is the row header. Pass `keyOf` if rows contain dialogs, so that an open
 * dialog stays attached to the right row when a refresh adds or removes rows.
 */
export function DataTable<Row>(props: {
  readonly label: string;
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  readonly empty: string;
  readonly keyOf?: (row: Row) => string | number;
}): JSX.Element {
  const { label, rows, empty, keyOf } = props;
  if (rows.length === 0) return <EmptyState>{empty}</EmptyState>;
  const columns = props.columns.filter((column) => column !== false);
  const classes = columns.map(([, , kind = "wraps"]) => kind);
  return (
    <Table label={label} columns={columns.map(([title]) => title)} classes={classes}>
      {rows.map((row, i) => (
        <tr key={keyOf?.(row) ?? i}>
          {columns.map(([title, cell], j) =>
            j === 0 ? (
              <th key={title} class={classes[j]} scope="row">
                {cell(row)}
              </th>
            ) : (
              <td key={title} class={classes[j]}>
                {cell(row)}
              </td>
            ),
          )}
        </tr>
      ))}
    </Table>
  );
}

export function Receipt({ rows }: { readonly rows: readonly ReceiptRow[] }): JSX.Element {
  const { money } = useOffice();
  return (
    <table class="receipt">
      {rows.map(([text, minor, kind], i) => (
        <tr key={i} class={kind}>
          <th scope="row" class="wraps">
            {text}
          </th>
          <td class="number">{money(minor)}</td>
        </tr>
      ))}
    </table>
  );
}

/** A `DataTable` whose rows are still to be loaded. */
export function LoadedTable<Row>(
  props: Omit<Parameters<typeof DataTable<Row>>[0], "rows"> & { readonly loaded: LoadState<readonly Row[]> },
): JSX.Element {
  return <WhenLoaded loaded={props.loaded}>{(rows) => <DataTable<Row> {...props} rows={rows} />}</WhenLoaded>;
}

/**
 * "First page" and "Next page" links for a list. `cursor` is the name of the URL parameter that holds the page cursor.
 */
export function Pager(
  props: Pick<PagedRows<unknown>, "next"> & { readonly path: string; readonly cursor: string },
): JSX.Element {
  const { path, cursor, next } = props;
  const { query } = useOffice();
  const at = (value: typeof next): string =>
    withQuery(path, { ...Object.fromEntries(query), [cursor]: value });
  return (
    <div class="row pager">
      {query.has(cursor) && <Link to={at(undefined)}>First page</Link>}
      {next !== undefined && <Link to={at(next)}>Next page</Link>}
    </div>
  );
}

export type NameValuePairs = readonly (readonly [name: string, value: ComponentChildren])[];

/**
 * Renders name-value pairs as a `<dl>`, omitting empty values. The kind `figures` shows the values large and side by
 * side.
 */
export function DescriptionList(props: {
  readonly kind: "figures" | "facts";
  readonly pairs: NameValuePairs;
}): JSX.Element {
  const known = props.pairs.filter(([, value]) => value !== undefined && value !== false && value !== "");
  return (
    <dl class={props.kind}>
      {known.map(([name, value], i) => (
        <div key={i}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

const badgeClassByStatus: Readonly<Record<string, string>> = {
  ...{ placed: "good", active: "good", open: "good", added: "good" },
  ...{ paused: "odd", suspended: "odd", failing: "odd", returned: "odd", "partly returned": "odd" },
  ...{ fulfilled: "good", unfulfilled: "odd", "partially fulfilled": "odd", "changed meanwhile": "odd" },
  ...{ "partly refunded": "odd", refunded: "bad", failed: "bad", "sold out": "bad" },
};

export const Badge = ({ status }: { readonly status: string }): JSX.Element => (
  <span class={`badge ${badgeClassByStatus[status] ?? ""}`}>{status}</span>
);

/** Renders a link to an item, for use in lists. A badge marks items that are hidden from buyers. */
export const itemLinkWithHiddenBadge = (item: Api["Item"]): JSX.Element => (
  <>
    {itemLink(item)} {item.hidden && <Badge status="hidden" />}
  </>
);

/** The screen's title. The children are its buttons. */
export const Heading = (props: RenderableProps<{ title: string }>): JSX.Element => (
  <div class="heading">
    <h1>{props.title}</h1>
    <div class="row">{props.children}</div>
  </div>
);

export function actorText(by: Api["Actor"] | undefined): string {
  if (by === undefined) return "–";
  return by.buyer === undefined ? ({ local: "this machine" }[by.key] ?? by.key) : `the buyer ${by.buyer}`;
}

/** A button that downloads a CSV export from the API at `path`, and saves it under the name `file`. */
export function ExportButton(props: {
  readonly label: string;
  readonly file: string;
  readonly path: string;
}): JSX.Element {
  const { request } = useOffice();
  const run = async (): Promise<void> => saveFile(props.file, (await request<Blob>("GET", props.path)).data);
  return <ActionButton label={props.label} run={run} />;
}

/** Displays a secret that the market reveals only once. */
export function NewSecretCard(props: RenderableProps<{ title: string; secret: string }>): JSX.Element {
  const { title, secret, children } = props;
  const { done } = useOffice();
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(secret);
    done("The secret was copied.");
  };
  return (
    <section class="card well" aria-label="New secret">
      <h2>{title}</h2>
      <p>Copy it now. It is not shown again.</p>
      <div class="remedy">
        <code class="command">{secret}</code>
        <ActionButton label="Copy" run={copy} />
      </div>
      {children}
    </section>
  );
}
