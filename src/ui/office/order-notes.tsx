/** The dialogs that edit an order's metadata: its notes and its address. */
import type { JSX } from "preact";
import { Section } from "../shared/parts.tsx";
import { splitAddress } from "./address.ts";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field } from "./forms.tsx";
import { type OrderProps, useOffice } from "./office.ts";
import { DescriptionList } from "./pieces.tsx";

/** Has a field for each of the `keys`, and saves only the edited ones. `message` reports the success. */
function MetadataDialog(
  props: OrderProps & Readonly<{ keys: readonly string[]; label: string; message: string }>,
): JSX.Element {
  const { order, keys, label, message } = props;
  const { request } = useOffice();
  const run = async (_: FormValues, edited: FormValues): Promise<string> => {
    const changes = keys.flatMap((key, i) =>
      `key-${i}` in edited ? [[key, edited[`key-${i}`] || null]] : [],
    );
    if (changes.length === 0) throw new Error("There is nothing to save, because no text was changed.");
    await request("PATCH", `orders/${order.number}`, { metadata: Object.fromEntries(changes) });
    return message;
  };
  return (
    <DialogButton label={label} submit="Save" run={run}>
      <p>The customer can see these texts.</p>
      {keys.map((key, i) => (
        <Field key={key} label={key} name={`key-${i}`} type="lines" value={order.metadata?.[key]} />
      ))}
    </DialogButton>
  );
}

/** Edits the address under the keys that the shop gave it, because the shop and its labels read those. */
export function AddressDialog({ order }: OrderProps): JSX.Element {
  const others = new Map(splitAddress(order.metadata).rest);
  const keys = Object.keys(order.metadata ?? {}).filter((key) => !others.has(key));
  return (
    <MetadataDialog
      order={order}
      keys={keys.length > 0 ? keys : ["address"]}
      label="Change address"
      message="The address is changed."
    />
  );
}

export function OrderNotes({ order }: OrderProps): JSX.Element {
  const keys = Object.keys({ note: "", ...order.metadata });
  const edit = useOffice().may("checkout") && (
    <MetadataDialog order={order} keys={keys} label="Edit notes" message="The notes are saved." />
  );
  return (
    <Section title="Notes and metadata" aside={edit}>
      <DescriptionList kind="facts" pairs={splitAddress(order.metadata).rest} />
    </Section>
  );
}
