/** The orders that are still to ship, with their pick list, and the fulfillments of one order. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { formatInteger, plural } from "../shared/format.ts";
import { Section } from "../shared/parts.tsx";
import { when } from "./days.ts";
import type { Values } from "./form-values.ts";
import { DialogButton, Field } from "./forms.tsx";
import { type Api, useList, useOffice, withQuery } from "./office.ts";
import { Await, Badge, customerLink, Heading, Link, List, Pager } from "./pieces.tsx";

type Order = Api["Order"];

const pageRows = 500;

const unshipped = ({ lines }: Order) =>
  lines.flatMap((each, line) => (each.unfulfilled ? { ...each, line, quantity: each.unfulfilled } : []));

export function Fulfillments({ order }: { readonly order: Order }): JSX.Element {
  const { request, may } = useOffice();
  const path = `orders/${order.number}/fulfillments`;
  const open = unshipped(order);
  const fulfill = async ({ tracking, ...values }: Values): Promise<string> => {
    const lines = open
      .map(({ line }) => ({ line, quantity: Number(values[`line-${line}`]) }))
      .filter(({ quantity }) => quantity > 0);
    if (lines.length === 0) throw new Error("Say how many units are in the parcel.");
    await request("POST", path, { lines, ...(tracking && { tracking }) });
    return "The units are fulfilled.";
  };
  const undo = ({ id, cancelledAt }: Api["Fulfillment"]): JSX.Element | false =>
    cancelledAt === undefined ? (
      may("checkout") && (
        <DialogButton
          label="Cancel fulfillment"
          run={() => request("POST", `${path}/cancel`, { id }).then(() => "The fulfillment is cancelled.")}
        >
          <p>Do this only if the parcel has not left. Its units count as on hand again.</p>
        </DialogButton>
      )
    ) : (
      <Badge status="cancelled" />
    );
  const action = may("checkout") && open.length > 0 && (
    <DialogButton label="Mark as fulfilled" kind="primary" run={fulfill}>
      {open.map(({ line, name, quantity }) => (
        <Field
          key={line}
          label={name}
          name={`line-${line}`}
          type="number"
          min={0}
          max={quantity}
          value={quantity}
        />
      ))}
      <Field label="Tracking" name="tracking" />
    </DialogButton>
  );
  return (
    <Section title="Fulfillments" aside={action}>
      <List<Api["Fulfillment"]>
        label="Fulfillments"
        rows={order.fulfillments ?? []}
        empty="Nothing is fulfilled yet."
        columns={[
          [
            "Items",
            ({ lines }) =>
              lines.map(({ line, quantity }) => `${quantity} × ${order.lines[line]?.name}`).join(", "),
          ],
          ["Tracking", ({ tracking }) => tracking],
          ["Date", ({ at }) => when(at), "extra"],
          ["Actions", undo, "actions"],
        ]}
      />
    </Section>
  );
}

/** The units to take from the shelves, by location and item. A bundle counts as the items that it uses. */
function picksOf(orders: readonly Order[]) {
  const parts = orders.flatMap(unshipped).flatMap((line) =>
    [{ ...line, units: 1 }, ...(line.uses ?? [])]
      .filter(({ from }) => from?.length !== 0)
      .map(({ id, name, from, units }) => ({
        id,
        name,
        place: from?.map(({ location }) => location).join(" and ") ?? "default",
        units: units * line.quantity,
      })),
  );
  const picks = new Map<string, (typeof parts)[number]>();
  for (const part of parts) {
    const key = `${part.id} ${part.place}`;
    picks.set(key, { ...part, units: part.units + (picks.get(key)?.units ?? 0) });
  }
  return [...picks.values()].sort((a, b) => a.place.localeCompare(b.place) || a.name.localeCompare(b.name));
}

export function ToShip(): JSX.Element {
  const { query, request, may } = useOffice();
  // Without a timer, so that no order joins between printing the list and marking it.
  const list = useList<Order>(
    (before = query.get("before") ?? "") =>
      withQuery("orders", { fulfillment: "unfulfilled,partial", limit: pageRows, before }),
    pageRows,
  );
  const [numbers, select] = useState<readonly number[]>([]);
  const rows = [...(list.data?.rows ?? [])].reverse();
  const selected = rows.filter(({ number }) => numbers.includes(number));
  const picked = selected.length === 0 ? rows : selected;
  // Another try continues with the order that failed.
  const left = new Set(selected);
  const run = async (): Promise<string> => {
    for (const order of left) {
      const lines = unshipped(order).map(({ line, quantity }) => ({ line, quantity }));
      await request("POST", `orders/${order.number}/fulfillments`, { lines }).catch(({ message }: Error) => {
        throw new Error(`${plural(left.size, "order")} left, beginning with #${order.number}: ${message}`);
      });
      left.delete(order);
    }
    select([]);
    return `${plural(selected.length, "order")} fulfilled.`;
  };
  const choice = ({ number }: Order): JSX.Element => (
    <span class="row">
      <input
        type="checkbox"
        aria-label={`Select order #${number}`}
        checked={numbers.includes(number)}
        onChange={({ currentTarget }) =>
          select(currentTarget.checked ? [...numbers, number] : numbers.filter((each) => each !== number))
        }
      />
      <Link to={`/orders/${number}`}>#{number}</Link>
    </span>
  );
  return (
    <div class="stack to-ship">
      <Heading title="To ship">
        <button
          type="button"
          onClick={() => select(selected.length === 0 ? rows.map(({ number }) => number) : [])}
        >
          {selected.length === 0 ? "Select all" : "Select none"}
        </button>
        <button type="button" onClick={() => print()}>
          Print pick list
        </button>
        {may("checkout") && selected.length > 0 && (
          <DialogButton label="Mark as fulfilled" kind="primary" run={run}>
            <p>The units of {plural(selected.length, "order")} are no longer on hand then.</p>
          </DialogButton>
        )}
      </Heading>
      <Await loaded={list}>
        {({ next }) => (
          <div class="card">
            {next !== undefined && <p class="odd">Older orders are on the next page.</p>}
            <List<Order>
              label="Orders to ship"
              rows={rows}
              keyOf={({ number }) => number}
              empty="There is nothing to ship. Orders appear here if their items require shipping."
              columns={[
                ["Order", choice, "plain"],
                ["Placed", ({ at }) => when(at), "extra"],
                [
                  "Customer",
                  ({ customer, metadata = {} }) => [
                    customerLink(customer),
                    ...Object.entries(metadata).map(([key, text]) => (
                      <small key={key}>{`${key}: ${text}`}</small>
                    )),
                  ],
                ],
                [
                  "Items",
                  (order) =>
                    unshipped(order)
                      .map(({ quantity, name }) => `${quantity} × ${name}`)
                      .join(", "),
                ],
              ]}
            />
            <Pager path="/ship" cursor="before" next={next} />
          </div>
        )}
      </Await>
      {rows.length > 0 && (
        <Section title={`Pick list for ${plural(picked.length, "order")}`}>
          <List
            label="Pick list"
            rows={picksOf(picked)}
            empty=""
            columns={[
              ["Item", ({ name }) => name],
              ["Location", ({ place }) => place],
              ["Units", ({ units }) => formatInteger(units), "number"],
            ]}
          />
        </Section>
      )}
    </div>
  );
}
