/** Removes a customer's name and references from rows, and declares the change that tells every store what to erase. */
import { list, type ValueOf, varint } from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import type { OrderChanges } from "../tables/rows.ts";
import { type AnyChange, change, changesIn, type JournalRow, type PersonalRow } from "./change.ts";

export const customerErased = change({
  kind: "customer-erased",
  code: 10,
  fields: {
    orders: list(varint<OrderNumber>()),
    /**
     * The positions of the erased rows. Despite its name, this covers every table with personal data, not only holds.
     */
    holds: list(varint<Position>()),
    /** The positions of the journal rows that contain copies of the erased rows. */
    changes: list(varint<Position>()),
  },
  personal: undefined,
  movements: () => [],
  show: ({ orders, changes }) => ({
    number: orders[0] ?? 0,
    details: `"orders":${JSON.stringify(orders)},"changes":${JSON.stringify(changes)}`,
  }),
});

export interface Erasure {
  readonly orders: readonly OrderNumber[];
  /** The positions of the erased rows, as `customerErased` records them. */
  readonly rows: ReadonlySet<Position>;
  readonly changes: readonly Position[];
}

export const erasureFields = ({
  orders,
  rows,
  changes,
}: Erasure): Omit<ValueOf<typeof customerErased>, "kind"> => {
  return { orders, holds: [...rows], changes };
};

export function* erasuresIn(journal: readonly JournalRow[]): Iterable<Erasure> {
  for (const [{ orders, holds, changes }] of changesIn(journal, customerErased))
    yield { orders, rows: new Set(holds), changes };
}

const personalTexts = new Set(["customer", "reference", "payment", "tracking", "metadata"]);

/**
 * Removes a row's customer and reference. It also erases the texts in an order's `details` and a hold's `marks`, and
 * removes these fields if nothing is left of them.
 */
export function withoutCustomer<Row extends Omit<PersonalRow, "position">>(
  row: Row,
): Omit<Row, "customer" | "reference"> {
  const kept = Object.entries(row).flatMap(([name, value]): [string, unknown][] => {
    if (personalTexts.has(name)) return [];
    if ((name !== "details" && name !== "marks") || value === undefined) return [[name, value]];
    const { metadata: _, holdReference: __, ...rest } = value as unknown as Record<string, unknown>;
    return Object.keys(rest).length === 0 ? [] : [[name, rest]];
  });
  return Object.fromEntries(kept) as Omit<Row, "customer" | "reference">;
}

/**
 * Erases the personal texts of an order's events at the `erased` positions. Events are copies of journal rows, so they
 * must be erased too.
 */
export function withErasedEvents<State extends Pick<OrderChanges, "events">>(
  state: State,
  erased: Pick<ReadonlySet<Position>, "has">,
): State {
  if (state.events === undefined) return state;
  const events = state.events.map((event) =>
    "texts" in event && erased.has(event.position)
      ? { ...event, texts: withoutCustomer(event.texts) }
      : event,
  );
  return { ...state, events };
}

/** The part of the schema that tells which field of a change may name a customer. */
export interface PersonalFields {
  personalField(change: AnyChange): string | undefined;
}

/** Returns the row in `field` of a change or reply. That must be the field that its declaration names as `personal`. */
export const personalRowAt = <Field extends string>(
  of: { readonly kind: string },
  field: Field,
): PersonalRow => (of as Record<Field, PersonalRow>)[field];

export function personalRowOf(schema: PersonalFields, of: AnyChange): PersonalRow | undefined {
  const field = schema.personalField(of);
  return field === undefined ? undefined : personalRowAt(of, field);
}

/**
 * Returns a copy of a journal row without the customer's name and references in the rows whose positions are in
 * `erased`.
 */
export function eraseFromJournalRow(
  schema: PersonalFields,
  row: JournalRow,
  erased: ReadonlySet<Position>,
): JournalRow {
  const entries = row.entries.map((entry) => {
    const personal = personalRowOf(schema, entry);
    if (personal === undefined || !erased.has(personal.position)) return entry;
    return { ...entry, [schema.personalField(entry) as string]: withoutCustomer(personal) };
  });
  return { ...row, entries };
}
