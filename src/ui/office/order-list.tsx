/** Orders, newest first, and the search for them. */
import type { JSX } from "preact";
import { formatInteger } from "../shared/format.ts";
import { periodOf, shortDay, when } from "./days.ts";
import { Filters } from "./forms.tsx";
import { type Api, useList, useOffice, withQuery } from "./office.ts";
import { Await, Badge, customerLink, ExportButton, Heading, Link, List, Pager } from "./pieces.tsx";

type Order = Api["Order"];

const pageRows = 50;
const refreshMs = 10_000;
const linesNamed = 3;

export const returnedOf = ({ returns = [] }: Order, line: number): number =>
  returns
    .flatMap(({ lines }) => lines)
    .reduce((sum, each) => sum + (each.line === line ? each.quantity : 0), 0);

export function statusOf(order: Order): string {
  if (order.status === "cancelled") return "cancelled";
  if (order.returns === undefined) return order.type === "sell" ? "sold to us" : "placed";
  return order.lines.every(({ quantity }, i) => returnedOf(order, i) === quantity)
    ? "returned"
    : "partly returned";
}

export function linesText({ lines }: Pick<Order, "lines">): string {
  const named = lines
    .slice(0, linesNamed)
    .map(({ quantity, name }) => `${formatInteger(quantity)} × ${name}`);
  return named.join(", ") + (lines.length > linesNamed ? ` and ${lines.length - linesNamed} more` : "");
}

export function OrderList(): JSX.Element {
  const { query, money, may } = useOffice();
  const {
    customer,
    reference,
    item: name,
    status,
    from = null,
    to = null,
    number,
    before,
  } = Object.fromEntries(query);
  const period = periodOf(from, to);
  const single = number
    ? { before: Number(number) + 1, after: number === "0" ? "" : Number(number) - 1 }
    : {};
  const filters = { customer, reference, name, status, ...period, limit: pageRows };
  const list = useList<Order>(
    (next = before) => withQuery("orders", { ...filters, ...single, ...(next && { before: next }) }),
    pageRows,
    refreshMs,
  );
  const label = Object.keys(period).length === 0 ? "Export all orders" : "Export all of these days";
  return (
    <div class="stack">
      <Heading title="Orders">
        {may("read") && (
          <ExportButton
            label={label}
            file="orders.csv"
            path={withQuery("orders", { format: "csv", revenue: "true", ...period })}
          />
        )}
      </Heading>
      <div class="card">
        <Filters
          path="/orders"
          fields={[
            { label: "Customer, in full", name: "customer" },
            { label: "Reference", name: "reference" },
            { label: "Item", name: "item" },
            { label: "Number", name: "number", type: "number", min: 0 },
            { label: "From", name: "from", type: "date" },
            { label: "To", name: "to", type: "date" },
            {
              label: "Status",
              name: "status",
              options: [
                ["", "any"],
                ["filled", "not cancelled"],
                ["cancelled", "cancelled"],
              ],
            },
          ]}
        />
        <Await loaded={list}>
          {({ rows, next }) => (
            <>
              <List<Order>
                label="Orders"
                rows={rows}
                empty={
                  next !== undefined
                    ? "None was found among the newest orders. The next page searches older ones."
                    : query.size === 0
                      ? "There are no orders yet."
                      : "No order matches. Customers, references and items must be written in full."
                }
                columns={[
                  [
                    "Order",
                    (order) => (
                      <>
                        <Link to={`/orders/${order.number}`}>#{order.number}</Link>
                        <small class="on-phone">{shortDay(order.at)}</small>
                      </>
                    ),
                    "plain",
                  ],
                  ["Placed", ({ at }) => when(at), "extra"],
                  ["Customer", (order) => customerLink(order.customer)],
                  ["Items", linesText, "wraps extra"],
                  ["Status", (order) => <Badge status={statusOf(order)} />, "plain"],
                  ["Total", ({ totalMinor }) => money(totalMinor), "number"],
                ]}
              />
              <Pager path="/orders" cursor="before" next={next} />
            </>
          )}
        </Await>
      </div>
    </div>
  );
}
