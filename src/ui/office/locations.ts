/** The places where units lie. */
import { h, type JSX } from "preact";
import { DialogButton, Field, type Values } from "./forms.ts";
import { type Api, useOffice, useRead } from "./office.ts";
import { card, heading, List, screen, shown } from "./pieces.ts";

export function Locations(): JSX.Element {
  const { request, may } = useOffice();
  const locations = useRead<readonly Api["Location"][]>("locations");
  const run = async ({ name, sells }: Values): Promise<string> => {
    await request("POST", "locations", { name, sells: sells !== "" });
    return `${name} is added.`;
  };
  return screen(
    heading(
      "Locations",
      may("stock") &&
        h(
          DialogButton,
          { label: "Add a location", submit: "Add it", kind: "primary", run },
          h(Field, {
            label: "Name",
            name: "name",
            required: true,
            hint: "It cannot be renamed or removed later.",
          }),
          h(Field, { label: "Its units are for sale", name: "sells", type: "checkbox", value: "on" }),
        ),
    ),
    card(
      shown(locations, (rows) =>
        h(List<Api["Location"]>, {
          label: "Locations",
          rows,
          empty: "",
          columns: [
            ["Location", ({ name }) => name],
            ["Its units are", ({ sells }) => (sells ? "for sale" : "not for sale")],
          ],
        }),
      ),
      h("p", { class: "muted" }, "Count and transfer units on the page of their item."),
    ),
  );
}
