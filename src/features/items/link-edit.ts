/** Describes edits of an item's product or components, so that other features can check them. */
import type { ItemId } from "../../lib/units.ts";
import type { ItemDefinition } from "../../market/definition/definition.ts";
import { defineRuleSet } from "../../market/rules.ts";
import { integritySince, safeDefaultsSince } from "../../market/versions.ts";
import type { ItemEdit } from "./edit-fields.ts";

export const linkRules = defineRuleSet(
  {
    /**
     * Whether to refuse edits of an item's product or components that would let buyers bypass a sale's queue, a
     * purchase limit or a shared quota (waiting-room/link-plan.ts).
     */
    protectsLinks: false,
    /**
     * The most rows that one command may rewrite when it renames products. Each variant and each record of a customer's
     * purchases is one row.
     */
    renamedRowsMax: 100_000,
    /** Whether an item that has been sold gets a new component only with `force`. */
    asksAboutEarlierSales: false,
  },
  { [integritySince]: { protectsLinks: true }, [safeDefaultsSince]: { asksAboutEarlierSales: true } },
);

export interface LinkEdit extends Pick<ItemEdit, "product" | "uses" | "terms"> {
  /** The id of an existing item, or the name of one that is being added. */
  readonly item: ItemId | string;
  /** The caller has allowed for the item's earlier sales in the stock of its new components. */
  readonly force?: true;
}

export const changesLinks = ({ product, uses }: Pick<ItemEdit, "product" | "uses">): boolean =>
  product !== undefined || uses !== undefined;

export const linkEditForNewItem = ({ name, product, uses }: ItemDefinition): LinkEdit => ({
  item: name,
  ...(product && { product: { name: product.name, options: product.options ?? [] } }),
  ...(uses && { uses }),
});
