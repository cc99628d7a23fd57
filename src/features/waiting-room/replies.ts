/** Declares what the commands for sales return: their replies, their refusals, and their entries in the change feed. */
import { varint } from "../../lib/codec.ts";
import { change } from "../../market/changes/change.ts";
import { refusal, reply } from "../../market/state/reply.ts";
import { itemName } from "../../market/values/field-codecs.ts";
import { type PublicSale, publicSaleFields, publicSaleRow } from "./tables.ts";

/** Returns the status that the API shows for a sale. `time` is the market's time in Unix milliseconds. */
export const saleStatusAt = (
  { state, opensAt }: PublicSale,
  time: number,
): "scheduled" | "open" | "paused" | "ended" =>
  state !== "running" ? state : time < opensAt ? "scheduled" : "open";

/** Builds a sale as the API shows it. */
export function saleForApi(sale: PublicSale, time: number, more: Readonly<Record<string, unknown>> = {}) {
  const { name, items, products, opensAt, admissionSeconds, seedHash, admitted, buyers, issued } = sale;
  return {
    ...{ name, status: saleStatusAt(sale, time), items: items.map((item) => item.name), products },
    ...{
      opensAt: new Date(opensAt).toISOString(),
      admissionSeconds,
      unitsPerBuyer: sale.unitsPerBuyer,
      pacing: sale.pacing,
      seedHash,
      admitted,
      buyers,
      issued,
      ...more,
    },
  };
}

/**
 * The fields that a sale command's reply and its entry in the change feed share. `time` is the market's clock, from
 * which the sale's status is derived.
 */
const saleWithTimeFields = { sale: publicSaleRow, time: varint() };

export const saleReply = reply({
  kind: "sale",
  code: 100,
  fields: saleWithTimeFields,
  remembered: "reply",
  describe: ({ sale, time }) => `sale ${sale.name} is ${saleStatusAt(sale, time)}`,
});

export const saleChanged = change({
  kind: "sale-changed",
  code: 100,
  fields: saleWithTimeFields,
  personal: undefined,
  stockMovements: () => [],
  show: ({ sale, time }) => ({ number: sale.id, details: { sale: saleForApi(sale, time) } }),
});

const saleNameFields = { sale: publicSaleFields.name };
const saleNameOf = ({ sale }: { readonly sale: string }): string => sale;

export const saleCreationRefusals = [
  refusal("sale-exists", 101, saleNameFields, saleNameOf),
  refusal(
    "sale-overlaps",
    102,
    { ...saleNameFields, name: itemName },
    ({ sale, name }) => `${name} is in ${sale}`,
  ),
  refusal("too-many-sales", 103, {}),
  refusal("opening-passed", 118, {}),
] as const;

export const saleChangeRefusals = [
  refusal("sale-not-found", 104, saleNameFields, saleNameOf),
  refusal("sale-ended", 105, saleNameFields, saleNameOf),
] as const;

export const noUnitsPerBuyer = refusal("no-units-per-buyer", 235, saleNameFields, saleNameOf);

export const saleOpened = refusal("sale-opened", 132, saleNameFields, saleNameOf);
