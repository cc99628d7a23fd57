/** Who waits for sold-out items, oldest first. */
import { h, type JSX } from "preact";
import { formatInteger } from "../shared/format.ts";
import { when } from "./days.ts";
import { DialogButton, Filters } from "./forms.ts";
import { type Api, useList, useOffice, withQuery } from "./office.ts";
import { card, customerLink, heading, List, Pager, screen, shown } from "./pieces.ts";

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
    return h(DialogButton, { label: "Remove", run }, h("p", null, `${who} loses their place for ${item}.`));
  };
  return screen(
    heading("Waiting lists"),
    card(
      h(Filters, {
        path: "/waiting",
        fields: [
          { label: "Customer", name: "customer" },
          { label: "Item", name: "item" },
        ],
      }),
      shown(list, ({ rows, next }) => [
        h(List<Entry>, {
          label: "Waiting customers",
          rows,
          keyOf: ({ id }) => id,
          empty: "Nobody waits. When units come back, the first in line gets them as a hold.",
          columns: [
            ["Customer", (entry) => customerLink(entry.customer)],
            ["Item", (entry) => entry.name],
            ["Units", ({ quantity }) => formatInteger(quantity), "number"],
            ["Since", ({ createdAt }) => when(createdAt), "extra"],
            may("checkout") && ["Actions", remove, "actions"],
          ],
        }),
        h(Pager, { path: "/waiting", cursor: "after", next }),
      ]),
    ),
  );
}
