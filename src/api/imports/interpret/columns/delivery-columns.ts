/** Decides which columns of a delivery are read, and tells the headings of delivered units from those of a stock. */
import { type HeadingMeaning, headingKey } from "./heading-meaning.ts";
import { type ItemColumn, itemColumns } from "./item-columns.ts";
import type { UserColumnMapping } from "./user-column-mapping.ts";

export const amountWords =
  "(?:qty|quantity|units|pcs|menge|anzahl|stück|qté|quantité|cantidad|unidades|quantità|aantal)";
const arrived =
  "(?:received|rcvd|recd|delivered|shipped|geliefert|erhalten|wareneingang|zugang|reçu|livré|recibid|entregad|ricevut|ontvangen|geleverd)[aeo]?s?";
const deliveredPattern = new RegExp(
  `^(?:${amountWords}?${arrived}${amountWords}?|(?:delivery|liefer)${amountWords})$`,
);
const bareArrivalPattern = new RegExp(`^${arrived}$`);
const plainAmountPattern = new RegExp(`^(?:total|item|numberof|noof)?(?:${amountWords}|quantidade|antal)$`);

/** Whether a heading, such as `Qty Received`, says that its units have arrived. */
export const isDeliveredHeading = (heading: string): boolean => deliveredPattern.test(headingKey(heading));

/** Whether a heading, such as `Received`, names no amount. Its column may then have dates or ticks. */
export const isBareArrivalHeading = (heading: string): boolean =>
  bareArrivalPattern.test(headingKey(heading));

/** Whether a heading, such as `Qty` or `quantity @ north`, fits a delivery as well as a count. */
export const isPlainAmountHeading = (heading: string): boolean =>
  plainAmountPattern.test(headingKey(heading.replace(/@.*/s, "")));

/** In a delivery, `Qty Received` is the quantity, and a `Quantity` beside it is only what was ordered. */
export function meaningsInDelivery(
  headings: readonly string[],
  meanings: readonly (HeadingMeaning | undefined)[],
): (HeadingMeaning | undefined)[] {
  const hasDelivered = headings.some(isDeliveredHeading);
  return meanings.map((meaning, i) => {
    if (isDeliveredHeading(headings[i] ?? "")) return { column: "quantity", match: "own name" };
    return hasDelivered && meaning?.column === "quantity" ? undefined : meaning;
  });
}

const deliveryColumns: readonly ItemColumn[] = ["name", "sku", "product", "options", "quantity", "location"];

/** Turns off all columns but those that say what arrived where. A supplier's prices and texts are not the shop's. */
export function withOnlyDeliveryColumns(named: UserColumnMapping): UserColumnMapping {
  const others = (Object.keys(itemColumns) as ItemColumn[]).filter((one) => !deliveryColumns.includes(one));
  return new Map([...named, ...others.map((column) => [column, ""] as const)]);
}
