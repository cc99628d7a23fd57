/** The back office's list of active holds, and of the customers who have reserved the most units. */
import type { JSX } from "preact";
import { customerKey } from "../../market/values/customer-key.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { Section } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import { noteOf, restockOf, type Values } from "./form-values.ts";
import { DialogButton, Filters, NoteField, WriteOffField } from "./forms.tsx";
import { type Api, useList, useOffice, withQuery } from "./office.ts";
import { linesText } from "./order-list.tsx";
import { Await, customerLink, Heading, List } from "./pieces.tsx";

type Hold = Api["Hold"];

interface Holder {
  readonly customer: string;
  readonly holds: number;
  readonly units: number;
  readonly totalMinor: number;
}

const loadedHoldsMax = 10_000;
const shownMax = { holders: 20, holds: 100 } as const;
const refreshMs = 15_000;

function holdersOf(holds: readonly Hold[]): readonly Holder[] {
  const holders = new Map<string, Holder>();
  for (const { customer, lines, totalMinor } of holds) {
    if (customer === undefined) continue;
    const before = holders.get(customerKey(customer)) ?? { holds: 0, units: 0, totalMinor: 0 };
    const units = lines.reduce((sum, { quantity }) => sum + quantity, before.units);
    holders.set(customerKey(customer), {
      customer,
      holds: before.holds + 1,
      units,
      totalMinor: before.totalMinor + totalMinor,
    });
  }
  return [...holders.values()].sort((a, b) => b.units - a.units);
}

function Release(props: {
  readonly label: string;
  readonly title: string;
  readonly filter: object;
}): JSX.Element {
  const { request } = useOffice();
  const run = async (values: Values): Promise<string> => {
    let all = 0;
    for (let isLast = false; !isLast; ) {
      const body = { ...props.filter, ...noteOf(values), ...restockOf(values) };
      const { data } = await request<{ released: number; remaining: number }>("POST", "holds/release", body);
      all += data.released;
      isLast = data.remaining === 0 || data.released === 0;
    }
    return `${plural(all, "hold")} released${values.writeOff ? " and written off" : ""}.`;
  };
  return (
    <DialogButton {...props} submit="Release" run={run}>
      <p>The units can be bought by others at once. A buyer who is paying now may lose them.</p>
      {"ids" in props.filter && <WriteOffField />}
      <NoteField />
    </DialogButton>
  );
}

export function Holds(): JSX.Element {
  const { query, money, may } = useOffice();
  const { customer, item: name } = Object.fromEntries(query);
  const list = useList<Hold>(
    (after) => withQuery("holds", { customer, name, limit: 1_000, after }),
    loadedHoldsMax,
    refreshMs,
  );
  const mayRelease = may("checkout");
  const releaseAll = (holder: string | undefined): JSX.Element => {
    const title = `Release all holds${holder ? ` of ${holder}` : ""}${name ? ` with ${name}` : ""}`;
    return <Release label="Release all" title={title} filter={{ customer: holder, name }} />;
  };
  return (
    <div class="stack">
      <Heading title="Holds">
        {mayRelease &&
          (customer ?? name) !== undefined &&
          Boolean(list.data?.rows.length) &&
          releaseAll(customer)}
      </Heading>
      <div class="card">
        <Filters
          path="/holds"
          fields={[
            { label: "Customer", name: "customer" },
            { label: "Item", name: "item" },
          ]}
        />
      </div>
      <Await loaded={list}>
        {({ rows, next }) => (
          <>
            {customer === undefined && rows.some((hold) => hold.customer) && (
              <Section
                title="Who holds most"
                aside={next !== undefined && `among the oldest ${formatInteger(rows.length)} holds`}
              >
                <List<Holder>
                  label="Customers with holds"
                  rows={holdersOf(rows).slice(0, shownMax.holders)}
                  keyOf={(holder) => holder.customer}
                  empty=""
                  columns={[
                    ["Customer", (holder) => customerLink(holder.customer, "/holds")],
                    ["Holds", ({ holds }) => formatInteger(holds), "number extra"],
                    ["Units", ({ units }) => formatInteger(units), "number"],
                    ["Worth", ({ totalMinor }) => money(totalMinor), "number extra"],
                    mayRelease && ["Actions", (holder) => releaseAll(holder.customer), "actions"],
                  ]}
                />
              </Section>
            )}
            <Section
              title={`${plural(rows.length, "active hold")}${next === undefined ? "" : " and more"}`}
              aside={rows.length > shownMax.holds && `the oldest ${shownMax.holds} are shown`}
            >
              <List<Hold>
                label="Holds"
                rows={rows.slice(0, shownMax.holds)}
                keyOf={({ id }) => id}
                empty={query.size === 0 ? "Nobody holds anything now." : "No active hold matches."}
                columns={[
                  ["Customer", (hold) => customerLink(hold.customer, "/holds")],
                  [
                    "Items",
                    (hold) => (
                      <>
                        {linesText(hold)}
                        {hold.offer && <small>offered from the waiting list</small>}
                      </>
                    ),
                  ],
                  ["Expires", ({ expiresAt }) => formatDateTime(expiresAt), "extra"],
                  ["Worth", ({ totalMinor }) => money(totalMinor), "number extra"],
                  mayRelease && [
                    "Actions",
                    (hold) => (
                      <Release
                        label="Release"
                        title={`Release ${linesText(hold)}`}
                        filter={{ ids: [hold.id] }}
                      />
                    ),
                    "actions",
                  ],
                ]}
              />
            </Section>
          </>
        )}
      </Await>
    </div>
  );
}
