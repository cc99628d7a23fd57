/** One order: its lines, its history, and what can be done with it. */
import type { JSX } from "preact";
import { formatInteger, plural } from "../shared/format.ts";
import { ActionButton, Section } from "../shared/parts.tsx";
import { saveFile } from "../shared/save-file.ts";
import { when } from "./days.ts";
import { noteOf, restockOf, type Values } from "./form-values.ts";
import { DialogButton, Field, NoteField, WriteOffField } from "./forms.tsx";
import type { FeedChange } from "./item-history.ts";
import { type Api, useOffice, useRead } from "./office.ts";
import { returnedOf, statusOf } from "./order-list.tsx";
import {
  Await,
  actorText,
  Badge,
  customerLink,
  DescriptionList,
  Heading,
  itemLink,
  List,
} from "./pieces.tsx";

type Order = Api["Order"];
type Line = Api["OrderLine"] & { readonly line: number; readonly returned: number };

const refreshMs = 5_000;

const linesOf = (order: Order): readonly Line[] =>
  order.lines.map((each, line) => ({ ...each, line, returned: returnedOf(order, line) }));

const unreturnedMinor = (order: Order): number =>
  linesOf(order).reduce((sum, line) => sum + (line.quantity - line.returned) * line.priceMinor, 0);

const keptMinor = (order: Order): number => (order.status === "cancelled" ? 0 : unreturnedMinor(order));

/** What the customer gets back for this change. */
function refundMinor(order: Order, { kind, returned }: FeedChange): number | undefined {
  if (kind === "order-cancelled") return unreturnedMinor(order);
  return returned?.lines.reduce(
    (sum, { line, quantity }) => sum + quantity * (order.lines[line]?.priceMinor ?? 0),
    0,
  );
}

function sourcesOf({ from, uses }: Line): string {
  const places = (sources: Line["from"]): string =>
    sources?.map(({ location, quantity }) => `${location} (${formatInteger(quantity)})`).join(", ") ??
    "default";
  const used = uses?.map((each) => `${each.name}: ${places(each.from)}`) ?? [];
  return [...(from !== undefined || uses === undefined ? [places(from)] : []), ...used].join("; ");
}

function ReturnUnits({ order }: { readonly order: Order }): JSX.Element {
  const { request, money } = useOffice();
  const { data: locations = [] } = useRead<readonly Api["Location"][]>("locations");
  const open = linesOf(order).filter(({ quantity, returned }) => returned < quantity);
  const run = async (values: Values): Promise<string> => {
    const chosen = open
      .map((each) => ({ ...each, quantity: Number(values[`line-${each.line}`]) }))
      .filter(({ quantity }) => quantity > 0);
    if (chosen.length === 0) throw new Error("Say how many units come back.");
    const { place = "" } = values;
    const where = place === "none" ? { restock: false } : place && { location: place.slice("at ".length) };
    const lines = chosen.map(({ line, quantity }) => ({ line, quantity }));
    await request("POST", `orders/${order.number}/return`, { lines, ...where, ...noteOf(values) });
    const units = chosen.reduce((sum, { quantity }) => sum + quantity, 0);
    const worth = chosen.reduce((sum, { quantity, priceMinor }) => sum + quantity * priceMinor, 0);
    return `${plural(units, "unit")} returned. Refund ${money(worth)} with your payment provider.`;
  };
  const others =
    locations.length > 1 ? locations.map(({ name }) => [`at ${name}`, `to ${name}`] as const) : [];
  return (
    <DialogButton label="Return units" submit="Return them" run={run}>
      <p>Bazaar moves no money: you are told what to refund.</p>
      {open.map(({ line, name, quantity, returned, priceMinor }) => (
        <Field
          key={line}
          label={name}
          name={`line-${line}`}
          type="number"
          min={0}
          max={quantity - returned}
          hint={`Up to ${formatInteger(quantity - returned)}, at ${money(priceMinor)} each`}
        />
      ))}
      <Field
        label="The units go"
        name="place"
        options={[["", "back to where they came from"], ...others, ["none", "nowhere: write them off"]]}
      />
      <NoteField />
    </DialogButton>
  );
}

function Actions({ order }: { readonly order: Order }): JSX.Element {
  const { request, may, money } = useOffice();
  const { number, customer } = order;
  const isOpen = may("checkout") && order.status === "filled" && statusOf(order) !== "returned";
  const cancel = async (values: Values): Promise<string> => {
    const { data } = await request<Order>("POST", `orders/${number}/cancel`, {
      ...noteOf(values),
      ...restockOf(values),
    });
    return `Order #${number} is cancelled. ${order.type === "buy" ? "Refund" : "Reclaim"} ${money(unreturnedMinor(data))} with your payment provider.`;
  };
  const erase = async (): Promise<string> => {
    let [orders, after]: [number, string | undefined] = [0, undefined];
    do {
      const body: object = { customer, after };
      const { data } = await request<{ orders: number; next?: string }>("POST", "customers/forget", body);
      [orders, after] = [orders + data.orders, data.next];
    } while (after !== undefined);
    return `The customer is erased from ${plural(orders, "order")}.`;
  };
  const save = async (): Promise<void> => {
    const { data: history } = await request("GET", `orders/${number}/history`);
    saveFile(`order-${number}.json`, new Blob([JSON.stringify({ order, history }, undefined, 2)]));
  };
  return (
    <Heading title={`Order #${number}`}>
      {isOpen && order.type === "buy" && <ReturnUnits order={order} />}
      {isOpen && (
        <DialogButton label="Cancel the order" kind="danger" run={cancel}>
          <p>Its units go back to where they were. Bazaar moves no money: you are told what to refund.</p>
          {order.type === "buy" && <WriteOffField />}
          <NoteField />
        </DialogButton>
      )}
      <ActionButton label="Export as JSON" run={save} />
      {may("admin") && customer !== undefined && (
        <DialogButton label="Erase the customer" submit="Erase for good" kind="danger" run={erase}>
          <p>
            “{customer}” and their references are removed from this and every other order of theirs, and from
            their holds. The orders and their sums stay. This cannot be undone.
          </p>
        </DialogButton>
      )}
    </Heading>
  );
}

function eventText(order: Order, { kind, returned, order: placed }: FeedChange): string {
  if (kind === "order-placed") return placed?.hold === undefined ? "Placed" : "Placed, from a hold";
  if (kind === "units-written-off") return "Its units were written off";
  if (returned === undefined) return kind === "order-cancelled" ? "Cancelled" : kind;
  const units = returned.lines.map(
    ({ line, quantity }) => `${formatInteger(quantity)} × ${order.lines[line]?.name}`,
  );
  return `Returned ${units.join(", ")}${returned.restocked ? "" : ", written off"}`;
}

export function OrderPage({ id }: { readonly id: string }): JSX.Element {
  const { money, trace } = useOffice();
  const loaded = useRead<Order>(`orders/${id}`, refreshMs);
  const refundOf = (order: Order, change: FeedChange): JSX.Element | false => {
    const minor = refundMinor(order, change);
    return minor !== undefined && order.type === "buy" && <small>{money(minor)} to refund</small>;
  };
  const history = useRead<readonly FeedChange[]>(`orders/${id}/history`, refreshMs);
  return (
    <div class="stack">
      {loaded.data === undefined ? <Heading title={`Order #${id}`} /> : <Actions order={loaded.data} />}
      <Await loaded={loaded}>
        {(order) => (
          <>
            <div class="card">
              <DescriptionList
                kind="figures"
                pairs={[
                  ["Total", money(order.totalMinor)],
                  ["Left after refunds", keptMinor(order) !== order.totalMinor && money(keptMinor(order))],
                  ["Status", <Badge status={statusOf(order)} />],
                ]}
              />
              <DescriptionList
                kind="facts"
                pairs={[
                  ["Customer", customerLink(order.customer)],
                  ["Reference", order.reference],
                  ["Placed", when(order.at)],
                  ["Cluster", trace && <a href={trace(order.number)}>Its way through the cluster</a>],
                ]}
              />
            </div>
            <Section title="Items">
              <List<Line>
                label="Lines"
                rows={linesOf(order)}
                empty=""
                columns={[
                  [
                    "Item",
                    (line) => (
                      <>
                        {itemLink(line)}
                        {(line.from ?? line.uses) && <small>from {sourcesOf(line)}</small>}
                      </>
                    ),
                  ],
                  ["Price", ({ priceMinor }) => money(priceMinor), "number extra"],
                  ["Units", ({ quantity }) => formatInteger(quantity), "number"],
                  order.returns !== undefined && [
                    "Returned",
                    ({ returned }) => formatInteger(returned),
                    "number",
                  ],
                  ["Amount", ({ quantity, priceMinor }) => money(quantity * priceMinor), "number"],
                ]}
              />
            </Section>
            <Section title="History">
              <Await loaded={history}>
                {(rows) => (
                  <List<FeedChange>
                    label="History"
                    rows={rows}
                    empty="Nothing is recorded."
                    columns={[
                      ["What", (change) => [eventText(order, change), refundOf(order, change)]],
                      ["When", ({ at }) => when(at)],
                      ["Who", ({ by }) => actorText(by)],
                      rows.some(({ note }) => note) && ["Note", ({ note }) => note],
                    ]}
                  />
                )}
              </Await>
            </Section>
          </>
        )}
      </Await>
    </div>
  );
}
