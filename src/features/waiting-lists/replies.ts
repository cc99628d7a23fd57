/** The replies and feed changes of the commands for waiting lists. */
import { optional, varint } from "../../lib/codec.ts";
import { formatHash } from "../../lib/hash128.ts";
import { change } from "../../market/changes/change.ts";
import { refusal, reply } from "../../market/state/reply.ts";
import { itemRefusalFields } from "../../market/stock/stock-refusals.ts";
import { defineHoldChange } from "../holds/replies.ts";
import { type EntryRow, entryRow } from "./tables.ts";

/** Builds a waiting-list entry as the API shows it. `place` is its place in line, counted from 1. */
export function entryForApi(entry: EntryRow, status: "waiting" | "left", place?: number, expiresIn?: number) {
  const { hold, name, quantity, customer, reference, at } = entry;
  const createdAt = new Date(at).toISOString();
  return {
    id: formatHash(hold),
    status,
    name,
    quantity,
    customer,
    reference,
    createdAt,
    place,
    expiresIn,
  };
}

/** The reply to joining or leaving a waiting list. `place` is absent if the entry has left the list. */
export const entryReply = reply({
  kind: "waiting-list-entry",
  code: 110,
  fields: { entry: entryRow, place: optional(1, varint()) },
  remembered: "reply",
  personal: "entry",
  describe: ({ entry, place }) =>
    `${place === undefined ? "left the list" : `place ${place}`} for ${entry.name}`,
});

const defineEntryChange = <const Kind extends string>(kind: Kind, code: number, status: "waiting" | "left") =>
  change({
    kind,
    code,
    fields: { entry: entryRow },
    personal: "entry",
    stockMovements: () => [],
    show: ({ entry }) => ({ number: entry.position, details: { entry: entryForApi(entry, status) } }),
  });

export const waitingListJoined = defineEntryChange("waiting-list-joined", 110, "waiting");
export const waitingListChanged = {
  ...defineEntryChange("waiting-list-changed", 152, "waiting"),
  followsStockRelease: true,
} as const;
export const waitingListLeft = defineEntryChange("waiting-list-left", 111, "left");
export const holdOffered = {
  ...defineHoldChange("hold-offered", 112, 1),
  followsStockRelease: true,
} as const;

const nameOf = ({ name }: { readonly name: string }): string => name;

export const joinRefusals = [
  refusal("item-available", 110, itemRefusalFields, nameOf),
  refusal("already-waiting", 111, itemRefusalFields, nameOf),
  refusal("waiting-list-full", 112, {}),
] as const;

export const entryNotFound = refusal("entry-not-found", 113, {});
