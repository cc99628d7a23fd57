/** Describes edits of an item's product or components, so that other features can check them. */
import type { ItemId } from "../../lib/units.ts";
import type { ItemDefinition } from "../../market/definition/definition.ts";
import { ruleSet } from "../../market/rules.ts";
import { integritySince } from "../../market/versions.ts";
import type { ItemEdit } from "./edit-fields.ts";

export const linkRules = ruleSet(
  {
    /**
     * Whether an edit of an item's product or components is checked, so that it cannot bypass a sale, a product's
     * limits or a shared quota (waiting-room/link-plan.ts).
     */
    protectsLinks: false,
    /** How many variants and purchase counts one command may move to new product names. */
    renamedRowsMax: 100_000,
  },
  { [integritySince]: { protectsLinks: true } },
);

export interface LinkEdit extends Pick<ItemEdit, "product" | "uses" | "terms"> {
  /** The id of an existing item, or the name of one that is being added. */
  readonly item: ItemId | string;
}

export const changesLinks = ({ product, uses }: Pick<ItemEdit, "product" | "uses">): boolean =>
  product !== undefined || uses !== undefined;

export const linksOfAddition = ({ name, product, uses }: ItemDefinition): LinkEdit => ({
  item: name,
  ...(product && { product: { name: product.name } }),
  ...(uses && { uses }),
});
