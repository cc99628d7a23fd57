/**
 * Decides which columns are read when a supplier's delivery note is imported to add stock. The note may list both the
 * ordered and the delivered quantity, so this file recognises headings such as `Qty Received`. The patterns match a
 * `headingKey`, which is in lower case and has no spaces.
 */
import { type HeadingMeaning, headingKey } from "./heading-meaning.ts";
import { allItemFields, type ItemField } from "./item-fields.ts";
import type { UserColumnMapping } from "./user-column-mapping.ts";

export const quantityWords =
  "(?:qty|quantity|units|pcs|menge|anzahl|stück|qté|quantité|cantidad|unidades|quantità|aantal)";
const arrivalWords =
  "(?:received|rcvd|recd|delivered|shipped|geliefert|erhalten|wareneingang|zugang|reçu|livré|recibid|entregad|ricevut|ontvangen|geleverd)[aeo]?s?";
const deliveredPattern = new RegExp(
  `^(?:${quantityWords}?${arrivalWords}${quantityWords}?|(?:delivery|liefer)${quantityWords})$`,
);
const bareArrivalPattern = new RegExp(`^${arrivalWords}$`);
const plainQuantityPattern = new RegExp(
  `^(?:total|item|numberof|noof)?(?:${quantityWords}|quantidade|antal)$`,
);

/** Whether a heading, such as `Qty Received`, says that its units have arrived. */
export const isDeliveredHeading = (heading: string): boolean => deliveredPattern.test(headingKey(heading));

/** Whether a heading, such as `Received`, is only a word for arrival. Its column may hold dates or check marks. */
export const isBareArrivalHeading = (heading: string): boolean =>
  bareArrivalPattern.test(headingKey(heading));

/** Whether a heading, such as `Qty` or `quantity @ north`, does not say if its units were delivered or counted. */
export const isPlainQuantityHeading = (heading: string): boolean =>
  plainQuantityPattern.test(headingKey(heading.replace(/@.*/s, "")));

/**
 * Returns what each heading means in a delivery, given its usual meaning. `Qty Received` is the quantity, with the best
 * possible `match`. A `Quantity` column beside it is ignored, because it says only what was ordered.
 */
export function meaningsInDelivery(
  headings: readonly string[],
  meanings: readonly (HeadingMeaning | undefined)[],
): (HeadingMeaning | undefined)[] {
  const hasDelivered = headings.some(isDeliveredHeading);
  return meanings.map((meaning, i) => {
    if (isDeliveredHeading(headings[i] ?? "")) return { field: "quantity", match: "canonical" };
    return hasDelivered && meaning?.field === "quantity" ? undefined : meaning;
  });
}

const deliveryFields: readonly ItemField[] = ["name", "sku", "product", "options", "quantity", "location"];

/**
 * Extends the user's column choices so that only `deliveryFields` are read: an empty heading turns a field off. A
 * supplier's prices and descriptions must not overwrite the shop's.
 */
export function withOnlyDeliveryColumns(userMapping: UserColumnMapping): UserColumnMapping {
  const otherFields = allItemFields.filter((field) => !deliveryFields.includes(field));
  return new Map([...userMapping, ...otherFields.map((field) => [field, ""] as const)]);
}
