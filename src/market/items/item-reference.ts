/** How a request refers to an item: by name, id or SKU. */
import { DecodeError } from "../../lib/bytes.ts";
import type { Codec } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import { itemName, text } from "../values/field-codecs.ts";

export type ItemReference =
  | { readonly kind: "name"; readonly name: string }
  | { readonly kind: "id"; readonly id: ItemId }
  | { readonly kind: "sku"; readonly sku: string };

/**
 * Creates a codec for a reference to an item by id, SKU or name. The kind of reference is stored in the flags of the
 * enclosing record: the bit `byId` marks an id, `bySku` a SKU, and neither a name.
 */
export function itemReference(byId: number, bySku: number): Codec<ItemReference> {
  const sku = text("a sku");
  return {
    flags: byId | bySku,
    flagsOf: ({ kind }) => (kind === "id" ? byId : kind === "sku" ? bySku : 0),
    write(writer, item) {
      if (item.kind === "id") writer.varint(item.id);
      else writer.string(item.kind === "sku" ? item.sku : item.name);
    },
    read(reader, flags = 0) {
      if (flags & byId && flags & bySku)
        throw new DecodeError("an item reference cannot have both an id and a sku");
      if (flags & byId) return { kind: "id", id: reader.varint() as ItemId };
      if (flags & bySku) return { kind: "sku", sku: sku.read(reader) };
      return { kind: "name", name: itemName.read(reader) };
    },
  };
}

/** Returns the name, SKU or id of an item reference as the caller wrote it, for use in a refusal. */
export function referenceText(reference: ItemReference): string {
  if (reference.kind === "sku") return reference.sku;
  return reference.kind === "name" ? reference.name : String(reference.id);
}

/** Formats a reference to an item for `log show`. */
export function describeReference(item: ItemReference): string {
  if (item.kind === "sku") return `sku ${item.sku}`;
  return item.kind === "name" ? item.name : `item ${item.id}`;
}
