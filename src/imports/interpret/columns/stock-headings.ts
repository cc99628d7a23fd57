/**
 * The headings that delivery notes and count sheets have besides those of item-fields.ts, and the words in their cells.
 *
 * The patterns include the German `ep` (unit price) and `me` (unit of measure), `b o` for B/O (back order), and the
 * UN/ECE unit codes `c62` (one) and `h87` (piece).
 */
import { headingKey, normalizeHeading } from "../../map/heading-key.ts";

type HeadingTest = (heading: string) => boolean;

/** Builds a test for texts in which one of the patterns matches whole words, in lower case. */
function containing(...patterns: readonly string[]): HeadingTest {
  const pattern = new RegExp(`(?:^| )(?:${patterns.join("|")})(?: |$)`);
  return (heading) => pattern.test(normalizeHeading(heading));
}

/**
 * Builds a test for headings that one of the patterns matches entirely, in lower case and without spaces. A location
 * such as `@ north` is ignored, and `#` is read as `no`.
 */
function consistingOf(...patterns: readonly string[]): HeadingTest {
  const pattern = new RegExp(`^(?:${patterns.join("|")})$`);
  return (heading) => pattern.test(headingKey(heading.replace(/@.*/s, "").replace(/#|n°/i, " no ")));
}

const quantityWords =
  "(?:qty|quantity|units|pcs|menge|anzahl|stück|qté|quantité|cantidad|unidades|quantità|aantal)";
const numberWords = "(?:no|nr|num|number|nummer|id|code|ref)";
const arrivalWords =
  "(?:received|rcvd|recd|delivered|shipped|supplied|d[ie]spatched|geliefert|erhalten|wareneingang|zugang|reçu|livré|recibid|entregad|ricevut|ontvangen|geleverd)[aeo]?s?";
const shipmentWords =
  "(?:ship|shp|shipment|del|deliv|delivery|liefer|rec|receive|receipt|sent|d[ie]spatch|packed)";

export const saysDelivered = consistingOf(
  `${quantityWords}?${arrivalWords}${quantityWords}?`,
  shipmentWords + quantityWords,
  quantityWords + shipmentWords,
);
export const saysCounted = consistingOf(
  `(?:physical|actual|stock|cycle|new|first|second|final|${quantityWords})?(?:re)?count(?:ed)?${quantityWords}?\\d?`,
  `physical(?:${quantityWords}|[qs]oh)?|stocktake|gezählt|zählmenge|istbestand|inventur(?:menge|bestand)?|conteo|compté|geteld`,
);
export const saysStock = containing(
  "(?:in)?stock|[oi]n ?hand|soh|qoh|inventory|available|\\S*bestand|lager|existencias|giacenza|voorraad|estoque",
);
/** Some files have a number of units under these headings, and others have yes or no. */
export const asksIfInStock: HeadingTest = (heading) =>
  heading.includes("?") ||
  /^(?:product|item)?(?:instock|(?:stock)?available|auflager|enstock)$/.test(headingKey(heading));

/** Tests whether a title or a heading says that the file is a delivery note, or a count sheet. */
export const namesDelivery = containing(
  "(?:delivery|d[ie]spatch) ?(?:note|docket)s?|packing ?(?:list|slip)|goods recei(?:pts?|ved)",
  "lieferschein|bon de livraison|albarán|pakbon",
  "invoice|purchase order|rechnung|facture|factura|fattura|factuur",
);
export const namesCount = containing(
  "stock ?tak(?:e|ing)|(?:stock|cycle|inventory) counts?|count (?:sheet|date)|physical inventory",
  "inventur(?:liste)?|zählliste",
);

export const isPriceHeading = containing(
  "\\S*price|\\S*cost|rate|msrp|rrp|\\S*preis|prix|precio|prezzo|prijs|preço|ep",
);
export const hasQuantityWord = containing(quantityWords);
export const isUnitPriceHeading = containing(
  "unit ?price|per unit|einzelpreis|stückpreis|prix unitaire|precio unitario",
);
/** Whether a heading names the money due for an invoice's line. */
export const isLineAmountHeading = consistingOf(
  "(?:line|net|total)?(?:amount|total)|(?:total|ext|extended)price|(?:gesamt)?betrag|gesamt(?:preis)?|montant|importe",
);
/** Whether a column numbers or identifies the rows, or has the number of a document. */
export const isNumberingHeading = consistingOf(
  `(?:line|row|pos|position)${numberWords}?|no|nr|id|handle|(?:order|po|invoice|delivery|lot|batch)${numberWords}`,
);
const itemCode = `(?:sku|item|product|article|part|material)${numberWords}`;
export const isItemCodeHeading = consistingOf(itemCode);
/** Whether a heading names any code of an item, including one that is no sku, such as `Supplier Ref`. */
export const isCodeHeading = consistingOf(
  `(?:supplier|vendor|customer|your|our)?(?:sku|code|ref|${itemCode}|(?:stock|inventory)${numberWords})`,
);
export const isBinHeading = consistingOf(
  `(?:storage|stock)?(?:bin|shelf|rack|aisle|slot|bay|zone|area|location|loc){1,2}(?:name|${numberWords})?`,
  "lagerplatz|stellplatz|(?:lager)?fach|regal|emplacement|ubicación",
);
/** A column such as `Warehouse` may name the market's locations, or the parts of one location. */
export const isSiteHeading = consistingOf(
  `(?:receiving)?(?:warehouse|wh|whse?|store|site|branch|depot|outlet|filiale|standort|lagerort|almacén|entrepôt)(?:name|${numberWords})?`,
);

/** Whether a cell, such as `Cartons` or `12pk`, speaks of packs. */
export const saysPacks = containing(
  "\\d*(?:cartons?|ctns?|cases?|cs|box(?:es)?|bx|pack(?:et|age)?s?|pk[gt]?s?|crates?|pallets?|dozens?|do?z|kartons?|paletten?|colis|cajas?)\\d*",
);
export const isPackagingHeading = containing(
  "pack(?:age|aging|ing)?|verpackung\\S*|gebinde|vpe|emballage|envase",
);
/** Whether a column has the unit of measure, such as `pcs` or `kg`. */
export const isUnitHeading = consistingOf(
  "(?:order|purchase)?(?:units?|uo?m)|unitofmeasure|(?:mengen)?einheit|me|unité|unidad|unità|eenheid",
);
/** Whether a unit of measure is empty or means one piece. The import asks the user about any other unit. */
export const isSingleUnit = (cell: string): boolean =>
  /^(?:1 ?)?(?:|ea|each|pcs?|pces?|pieces?|units?|items?|singles?|nos?|st|stk|stck|stück|stuks?|pièces?|pz|u|un|uds?|unidad(?:es)?|unités?|c62|h87|-)\.?$/i.test(
    cell,
  );

/** Whether a cell or a title says that goods did not arrive, or cannot be sold. */
export const saysUndelivered = containing(
  "back ?order(?:ed|s)?|b o|to follow|out of stock|not (?:yet )?(?:shipped|delivered|received)|\\d+ short",
  "outstanding|pending|in transit|cancell?ed|missing|damaged|broken|rejected|rückstand|nachlieferung|reliquat",
);
