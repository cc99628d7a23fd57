/** The screen that lists the customers who wait for sold-out items, oldest first. */
import type { JSX } from "preact";
import { formatInteger, plural } from "../shared/format.ts";
import { formatDateTime } from "./days.ts";
import { DialogButton, FilterForm, repeatForRest } from "./forms.tsx";
import { type Api, useApiGet, useApiList, useOffice, withQuery } from "./office.ts";
import { customerLink, DataTable, Heading, Pager, WhenLoaded } from "./pieces.tsx";

type WaitingListEntry = Api["WaitingListEntry"];

const rowsPerPage = 50;
const refreshMs = 10_000;

function PauseOffersDialog({ paused }: Api["OfferState"]): JSX.Element {
  const { request } = useOffice();
  const run = async (): Promise<string> => {
    await request("PATCH", "waiting-list/offers", { paused: !paused });
    return `Offers are ${paused ? "resumed" : "paused"}.`;
  };
  return (
    <DialogButton label={paused ? "Resume offers" : "Pause offers"} run={run}>
      <p>
        During a pause, units that customers wait for are neither offered nor sold. Everybody keeps their
        place.
      </p>
    </DialogButton>
  );
}

function RemoveAllEntriesDialog({
  name,
  customer,
}: Readonly<Record<"name" | "customer", string | undefined>>): JSX.Element {
  const { request } = useOffice();
  const run = async (): Promise<string> => {
    let all = 0;
    for (let isLast = false; !isLast;) {
      const { data } = await request<Api["RemovedEntries"]>("POST", "waiting-list/remove", {
        name,
        customer,
      });
      all += data.removed;
      isLast = data.remaining === 0;
    }
    return `${plural(all, "place")} removed.`;
  };
  return (
    <DialogButton label="Remove all" kind="danger" run={run} rest={repeatForRest}>
      <p>
        All places{customer && ` of ${customer}`}
        {name && ` for ${name}`} are removed. This cannot be undone.
      </p>
    </DialogButton>
  );
}

export function WaitingListsScreen(): JSX.Element {
  const { query, request, may } = useOffice();
  const { customer, item: name, after } = Object.fromEntries(query);
  const pathOf = (next: string | number | undefined = after): string =>
    withQuery("waiting-list", { customer, name, limit: rowsPerPage, after: next });
  const list = useApiList<WaitingListEntry>(pathOf, rowsPerPage, refreshMs);
  const { data: offers } = useApiGet<Api["OfferState"]>("waiting-list/offers", refreshMs);
  const remove = ({ id, name: item, customer: who = "The customer" }: WaitingListEntry): JSX.Element => {
    const run = async (): Promise<string> => {
      await request("DELETE", `waiting-list/${id}`);
      return `${who} no longer waits for ${item}.`;
    };
    return (
      <DialogButton label="Remove" run={run}>
        <p>
          {who} loses their place for {item}.
        </p>
      </DialogButton>
    );
  };
  return (
    <div class="stack">
      <Heading title={`Waiting lists${offers?.paused ? " (offers are paused)" : ""}`}>
        {may("stock") && offers && <PauseOffersDialog {...offers} />}
        {may("checkout") && (customer ?? name) !== undefined && Boolean(list.data?.rows.length) && (
          <RemoveAllEntriesDialog name={name} customer={customer} />
        )}
      </Heading>
      <div class="card">
        <FilterForm
          path="/waiting"
          fields={[
            { label: "Customer", name: "customer" },
            { label: "Item", name: "item" },
          ]}
        />
        <WhenLoaded loaded={list}>
          {({ rows, next }) => (
            <>
              <DataTable<WaitingListEntry>
                label="Waiting customers"
                rows={rows}
                keyOf={({ id }) => id}
                empty={`${customer ? `“${customer}” does not wait` : "Nobody waits"}${name ? ` for an item named “${name}”` : ""}. When units come back, the first in line gets them as a hold.`}
                columns={[
                  ["Customer", (entry) => customerLink(entry.customer)],
                  ["Item", (entry) => entry.name],
                  ["Units", ({ quantity }) => formatInteger(quantity), "number"],
                  ["Since", ({ createdAt }) => formatDateTime(createdAt), "extra"],
                  may("checkout") && ["Actions", remove, "actions"],
                ]}
              />
              <Pager path="/waiting" cursor="after" next={next} />
            </>
          )}
        </WhenLoaded>
      </div>
    </div>
  );
}
