/** Patterns that recognize a row of totals in an imported table, so that it is not imported as an item. */

/** The words for "total" and "sum" in several languages. */
const total = String.raw`(?:totale?|totaal|summe|gesamt|\bsuma?s?\b|\bsommes?\b)`;

/** Matches an item's name that only says "total", such as `Total` or `Grand total:`. */
export const totalNamePattern = new RegExp(`^(?:grand )?(?:${total}|gesamtsumme)s?:?$`, "i");

/** Matches the whole label of a total or a subtotal, such as `Total qty:`. */
export const totalWordPattern = new RegExp(
  `^(?:grand |sub[ -]?|zwischen|gesamt)?${total}s?(?: (?:qty|quantity|units|items))? ?:?$`,
  "i",
);

/** Matches any text that may stand for a total, such as `Aisle total` or `All bins`. */
export const totalHintPattern = new RegExp(String.raw`${total}|\balle?\b`, "i");
