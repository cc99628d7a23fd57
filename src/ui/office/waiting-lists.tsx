/** Who waits for sold-out items, oldest first. */
import type { JSX } from "preact";
import { formatInteger } from "../shared/format.ts";
import { when } from "./days.ts";
import { DialogButton, Filters } from "./forms.tsx";
import { type Api, useList, useOffice, withQuery } from "./office.ts";
import { Await, customerLink, Heading, List, Pager } from "./pieces.tsx";

type Entry = Api["WaitingListEntry"];

const pageRows = 50;
const refreshMs = 10_000;

export function WaitingLists(): JSX.Element {
  const { query, request, may } = useOffice();
  const { customer, item: name, after } = Object.fromEntries(query);
  const pathOf = (next: string | number | undefined = after): string =>
    withQuery("waiting-list", { customer, name, limit: pageRows, after: next });
  const list = useList<Entry>(pathOf, pageRows, refreshMs);
  const remove = ({ id, name: item, customer: who = "The customer" }: Entry): JSX.Element => {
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
      <Heading title="Waiting lists" />
      <div class="card">
        <Filters
          path="/waiting"
          fields={[
            { label: "Customer", name: "customer" },
            { label: "Item", name: "item" },
          ]}
        />
        <Await loaded={list}>
          {({ rows, next }) => (
            <>
              <List<Entry>
                label="Waiting customers"
                rows={rows}
                keyOf={({ id }) => id}
                empty="Nobody waits. When units come back, the first in line gets them as a hold."
                columns={[
                  ["Customer", (entry) => customerLink(entry.customer)],
                  ["Item", (entry) => entry.name],
                  ["Units", ({ quantity }) => formatInteger(quantity), "number"],
                  ["Since", ({ createdAt }) => when(createdAt), "extra"],
                  may("checkout") && ["Actions", remove, "actions"],
                ]}
              />
              <Pager path="/waiting" cursor="after" next={next} />
            </>
          )}
        </Await>
      </div>
    </div>
  );
}
