/** The back office's order list, newest first, with its search form. */

import type { ComponentChildren, JSX } from "preact";
import { formatInteger } from "../shared/format.ts";
import { formatDateTime, formatShortDay, localCsv, periodQueryParams } from "./days.ts";
import { type FieldProps, FilterForm } from "./forms.tsx";
import { NewOrderDialog } from "./new-order.tsx";
import { type Api, type Order, useApiList, useOffice, useReloadedOnChange, withQuery } from "./office.ts";
import {
  Badge,
  customerLink,
  DataTable,
  ExportButton,
  Heading,
  orderLink,
  Pager,
  WhenLoaded,
} from "./pieces.tsx";
import { netPayment, returnedUnitsOfLine } from "./refund-preview.ts";

const rowsPerPage = 50;
const refreshMs = 10_000;
const unpaidRefreshMs = 60_000;
const parallelReads = 4;
const listedLinesMax = 3;
const statusOptions = Object.entries({ "": "any", filled: "not cancelled", cancelled: "cancelled" });
const filterFields: readonly FieldProps[] = [
  { label: "Customer, in full", name: "customer" },
  { label: "Reference", name: "reference" },
  { label: "Item", name: "item" },
  { label: "Alone or in a bundle", name: "uses" },
  { label: "Number", name: "number", type: "number", min: 0 },
  { label: "From", name: "from", type: "date" },
  { label: "To", name: "to", type: "date" },
  { label: "Status", name: "status", options: statusOptions },
  { label: "Reversed refund", name: "debt", options: Object.entries({ "": "any", owed: "still owed" }) },
];

export function orderStatusLabel(order: Order): string {
  if (order.status === "cancelled") return "cancelled";
  if (order.lines.every(({ quantity }, i) => returnedUnitsOfLine(order, i) === quantity)) return "returned";
  if (order.refunds && order.refundedMinor && netPayment(order) === 0) return "refunded";
  if (order.returns) return "partly returned";
  if (order.refundedMinor) return "partly refunded";
  return order.type === "sell" ? "sold to us" : "placed";
}

export function orderLinesSummary({ lines }: Pick<Order, "lines">): string {
  const named = lines
    .slice(0, listedLinesMax)
    .map(({ quantity, name }) => `${formatInteger(quantity)} × ${name}`);
  return (
    named.join(", ") + (lines.length > listedLinesMax ? ` and ${lines.length - listedLinesMax} more` : "")
  );
}

export const fulfillmentBadge = ({ fulfillment }: Order): JSX.Element | undefined =>
  fulfillment && <Badge status={fulfillment === "partial" ? "partially fulfilled" : fulfillment} />;

type UnpaidByOrder = ReadonlyMap<number, number | "unknown">;

/** Reads the purchases of those orders that may not be fully paid. Ordinary orders need no request. */
function useUnpaid(orders: readonly Order[]): UnpaidByOrder | undefined {
  const { request } = useOffice();
  const suspects = orders.filter(({ paid, paidMinor }) => paid === "unpaid" || paidMinor !== undefined);
  const load = async (): Promise<UnpaidByOrder> => {
    const [queue, found] = [suspects.values(), new Map<number, number | "unknown">()];
    const work = async (): Promise<void> => {
      for (const { number } of queue) {
        const reply = await request<Api["Purchase"]>("GET", `orders/${number}/purchase`).catch(
          () => undefined,
        );
        const payment = reply?.data.payments?.find(({ order }) => order === number);
        found.set(number, !reply || payment?.unpaidUnknown ? "unknown" : (payment?.unpaidMinor ?? 0));
      }
    };
    await Promise.all(Array.from({ length: parallelReads }, work));
    return found;
  };
  const key = suspects.map(({ number, revision }) => [number, revision]).join();
  return useReloadedOnChange(key, load, unpaidRefreshMs).data;
}

export function OrderTable(props: { readonly rows: readonly Order[]; readonly empty: string }): JSX.Element {
  const { money } = useOffice();
  const unpaid = useUnpaid(props.rows);
  const unpaidMark = (minor: number | "unknown" = 0): JSX.Element | false =>
    minor !== 0 && (
      <small class="failure">{minor === "unknown" ? "Check payment" : `Unpaid ${money(minor)}`}</small>
    );
  const summary = ({ number, at, customer }: Order): ComponentChildren => [
    orderLink(number),
    <small class="on-phone">
      {formatShortDay(at)} {customer && customerLink(customer)}
    </small>,
  ];
  const status = (order: Order): ComponentChildren => [
    <Badge status={orderStatusLabel(order)} />,
    unpaidMark(unpaid?.get(order.number)),
    order.owedMinor && <small class="failure">reversed refund open</small>,
    <small class="on-phone">{fulfillmentBadge(order)}</small>,
  ];
  const payment = (order: Order): ComponentChildren => [
    money(netPayment(order)),
    !!order.refundedMinor && <small>of {money(netPayment(order) + order.refundedMinor)}</small>,
  ];
  return (
    <DataTable<Order>
      label="Orders"
      {...props}
      columns={[
        ["Order", summary],
        ["Placed", ({ at }) => formatDateTime(at), "extra"],
        ["Customer", (order) => customerLink(order.customer), "wraps extra"],
        ["Items", orderLinesSummary, "wraps extra"],
        ["Status", status, "plain"],
        props.rows.some(({ fulfillment }) => fulfillment) && ["Fulfillment", fulfillmentBadge, "plain extra"],
        ["Payment", payment, "number"],
      ]}
    />
  );
}

export function OrderList(): JSX.Element {
  const { query, may } = useOffice();
  const given = Object.fromEntries(query);
  const { q, customer, reference, item: name, uses, shippingMissed, status, number, before } = given;
  const period = periodQueryParams(query.get("from"), query.get("to"));
  const single = number
    ? { before: Number(number) + 1, after: number === "0" ? "" : Number(number) - 1 }
    : {};
  const owed = given.debt && "true";
  const filters = { q, customer, reference, name, uses, shippingMissed, status, owed, ...period, ...single };
  const mayList = may("read") || Boolean(customer || reference);
  const list = useApiList<Order>(
    (next = before) =>
      mayList ? withQuery("orders", { ...filters, limit: rowsPerPage, ...(next && { before: next }) }) : "",
    rowsPerPage,
    refreshMs,
  );
  const emptyText = (hasMore: boolean): string => {
    if (!mayList) return "Your key finds orders by their customer or reference. Enter one under Filters.";
    if (hasMore) return "None was found among the newest orders. The next page searches older ones.";
    if (query.size === 0) return "There are no orders yet.";
    return "No order matches. Customers, references and items must be written in full.";
  };
  const title = q ? `Orders that match “${q}”` : "Orders";
  const label = query.size === 0 ? "Export all orders" : "Export these orders";
  return (
    <div class="stack">
      <Heading title={shippingMissed === "true" ? `${title} placed without shipping` : title}>
        {may("checkout") && <NewOrderDialog />}
        {may("read") && (
          <ExportButton
            label={label}
            file="orders.csv"
            path={withQuery("orders", { ...localCsv, revenue: "true", ...filters })}
          />
        )}
      </Heading>
      <div class="card">
        <details open={matchMedia("(min-width: 761px)").matches}>
          <summary>
            {["Filters", ...filterFields.flatMap((field) => given[field.name] ?? [])].join(" · ")}
          </summary>
          <FilterForm path="/orders" fields={filterFields} />
        </details>
        <WhenLoaded loaded={list}>
          {({ rows, next }) => (
            <>
              <OrderTable rows={rows} empty={emptyText(next !== undefined)} />
              <Pager path="/orders" cursor="before" next={next} />
            </>
          )}
        </WhenLoaded>
      </div>
    </div>
  );
}
