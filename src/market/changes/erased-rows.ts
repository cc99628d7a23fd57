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
     * The positions of the rows from which the customer was erased. Despite the name `holds`, they may be in any table
     * with personal data.
     */
    holds: list(varint<Position>()),
    /** The positions of the journal rows that contain copies of the erased rows. */
    changes: list(varint<Position>()),
  },
  personal: undefined,
  stockMovements: () => [],
  show: ({ orders, changes }) => ({
    number: orders[0] ?? 0,
    details: { orders, changes },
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

const personalFieldNames = new Set([
  "customer",
  "reference",
  "payment",
  "tracking",
  "metadata",
  "transferKey",
  "references",
  "movementReference",
]);

/**
 * Returns a copy of the row without its customer and reference. The personal texts inside an order's `details` and a
 * hold's `marks` are removed too. Either of those fields is dropped if it is then empty.
 */
export function withoutCustomer<Row extends Omit<PersonalRow, "position">>(
  row: Row,
): Omit<Row, "customer" | "reference"> {
  const kept: Record<string, unknown> = {};
  for (const name in row) {
    if (personalFieldNames.has(name)) continue;
    const value = row[name];
    if ((name !== "details" && name !== "marks") || value === undefined) kept[name] = value;
    else {
      const { metadata: _, holdReference: __, ...rest } = value as Record<string, unknown>;
      if (Object.keys(rest).length > 0) kept[name] = rest;
    }
  }
  return kept as Omit<Row, "customer" | "reference">;
}

/** Whether `withoutCustomer` would remove anything. */
export const hasPersonalTexts = (row: object): boolean =>
  Object.entries(row).some(([name, value]) =>
    name === "details" || name === "marks"
      ? (value?.metadata ?? value?.holdReference) !== undefined
      : value !== undefined && personalFieldNames.has(name),
  );

/**
 * Returns a copy of an order's state in which the events (such as shipments) at the `erased` positions have no personal
 * texts. Events are copies of journal rows, so they must be erased along with those rows.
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
export interface PersonalFieldLookup {
  personalField(change: AnyChange): string | undefined;
}

/**
 * Returns the row with personal data from a change or reply. `field` must be the field that its declaration names as
 * `personal`.
 */
export const personalRowAt = <Field extends string>(
  of: { readonly kind: string },
  field: Field,
): PersonalRow => (of as Record<Field, PersonalRow>)[field];

export function personalRowOf(schema: PersonalFieldLookup, of: AnyChange): PersonalRow | undefined {
  const field = schema.personalField(of);
  return field === undefined ? undefined : personalRowAt(of, field);
}

/**
 * Returns a copy of a journal row with a customer's personal data removed. A journal row contains copies of other rows,
 * such as holds; only the copies whose positions are in `erased` are changed.
 */
export function eraseFromJournalRow(
  schema: PersonalFieldLookup,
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
