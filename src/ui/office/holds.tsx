/** The back office's list of active holds, and of the customers who have reserved the most units. */
import type { JSX } from "preact";
import { customerKey } from "../../market/values/customer-key.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { Section } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import { type FormValues, noteFromForm, restockFromForm } from "./form-values.ts";
import { DialogButton, FilterForm, NoteField, repeatForRest, WriteOffField } from "./forms.tsx";
import { type Api, useApiList, useOffice, withQuery } from "./office.ts";
import { orderLinesSummary } from "./order-list.tsx";
import { customerLink, DataTable, Heading, WhenLoaded } from "./pieces.tsx";

type Hold = Api["Hold"];

interface CustomerHoldTotals {
  readonly customer: string;
  readonly holds: number;
  readonly units: number;
  readonly totalMinor: number;
}

const loadedHoldsMax = 10_000;
const shownRowsMax = { holders: 20, holds: 100 } as const;
const refreshMs = 15_000;

function holdTotalsByCustomer(holds: readonly Hold[]): readonly CustomerHoldTotals[] {
  const holders = new Map<string, CustomerHoldTotals>();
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

function ReleaseHoldsDialog(props: {
  readonly label: string;
  readonly title: string;
  /** The version of the one hold that `title` describes. */
  readonly version?: number;
  readonly filter:
    | Readonly<{ ids: readonly [string] }>
    | Readonly<Record<"customer" | "name", string | undefined>>;
}): JSX.Element {
  const { request } = useOffice();
  const whyEnded = async (): Promise<string> => {
    if (!("ids" in props.filter)) return "These holds have been paid or released, or have expired.";
    const { order, status } = (await request<Hold>("GET", `holds/${props.filter.ids[0]}`)).data;
    return order === undefined
      ? `The hold is ${status} already.`
      : `The buyer has paid meanwhile, so the hold has become order #${order}. To get its units back, cancel that order.`;
  };
  const run = async (values: FormValues): Promise<string> => {
    let all = 0;
    for (let isLast = false; !isLast;) {
      const expected = values.writeOff ? { version: props.version } : {};
      const body = { ...props.filter, ...expected, ...noteFromForm(values), ...restockFromForm(values) };
      const { data } = await request<{ released: number; remaining: number }>("POST", "holds/release", body);
      all += data.released;
      isLast = data.remaining === 0 || data.released === 0;
    }
    if (all === 0) throw new Error(`Nothing was released. ${await whyEnded()}`);
    return `${plural(all, "hold")} released${values.writeOff ? " and written off" : ""}.`;
  };
  return (
    <DialogButton
      {...props}
      submit="Release"
      run={run}
      {...(!("ids" in props.filter) && { rest: repeatForRest })}
    >
      <p>The units can be bought by others at once. A buyer who is paying now may lose them.</p>
      {"ids" in props.filter && <WriteOffField />}
      <NoteField />
    </DialogButton>
  );
}

export function HoldsScreen(): JSX.Element {
  const { query, money, may } = useOffice();
  const { customer, item: name } = Object.fromEntries(query);
  const list = useApiList<Hold>(
    (after) => withQuery("holds", { customer, name, limit: 1_000, after }),
    loadedHoldsMax,
    refreshMs,
  );
  const mayRelease = may("checkout");
  const releaseAll = (holder: string | undefined): JSX.Element => {
    const title = `Release all holds${holder ? ` of ${holder}` : ""}${name ? ` with ${name}` : ""}`;
    return <ReleaseHoldsDialog label="Release all" title={title} filter={{ customer: holder, name }} />;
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
        <FilterForm
          path="/holds"
          fields={[
            { label: "Customer", name: "customer" },
            { label: "Item", name: "item" },
          ]}
        />
      </div>
      <WhenLoaded loaded={list}>
        {({ rows, next }) => (
          <>
            {customer === undefined && rows.some((hold) => hold.customer) && (
              <Section
                title="Who holds most"
                aside={next !== undefined && `among the oldest ${formatInteger(rows.length)} holds`}
              >
                <DataTable<CustomerHoldTotals>
                  label="Customers with holds"
                  rows={holdTotalsByCustomer(rows).slice(0, shownRowsMax.holders)}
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
              aside={rows.length > shownRowsMax.holds && `the oldest ${shownRowsMax.holds} are shown`}
            >
              <DataTable<Hold>
                label="Holds"
                rows={rows.slice(0, shownRowsMax.holds)}
                keyOf={({ id }) => id}
                empty={query.size === 0 ? "Nobody holds anything now." : "No active hold matches."}
                columns={[
                  ["Customer", (hold) => customerLink(hold.customer, "/holds")],
                  [
                    "Items",
                    (hold) => (
                      <>
                        {orderLinesSummary(hold)}
                        {hold.offer && <small>offered from the waiting list</small>}
                      </>
                    ),
                  ],
                  ["Expires", ({ expiresAt }) => formatDateTime(expiresAt), "extra"],
                  ["Worth", ({ totalMinor }) => money(totalMinor), "number extra"],
                  mayRelease && [
                    "Actions",
                    (hold) => (
                      <ReleaseHoldsDialog
                        label="Release"
                        title={`Release ${orderLinesSummary(hold)}`}
                        filter={{ ids: [hold.id] }}
                        version={hold.version}
                      />
                    ),
                    "actions",
                  ],
                ]}
              />
            </Section>
          </>
        )}
      </WhenLoaded>
    </div>
  );
}
