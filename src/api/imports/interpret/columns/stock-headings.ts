/**
 * Classifies the column headings of imported stock files: delivery notes and stock count sheets. These files have many
 * numeric columns, such as prices and line numbers, and the import must find the one with the quantity.
 *
 * A heading can show that its column is not the quantity, or can make the import ask the user. If two columns could
 * both be the quantity, their headings alone never decide which one is read.
 *
 * A test named `is…Heading` tells what kind of column a heading stands for. A test named `says…` tells what a text
 * says about the goods, for example that they were counted. That text is a heading, unless a comment says otherwise.
 *
 * The patterns include the German `ep` (unit price), `gp` (total price) and `me` (unit of measure), the customs codes
 * `hs` and `hsn`, `b o` for B/O (back order), and the UN/ECE unit codes `c62` (one) and `h87` (piece).
 */
import { isDeliveredHeading, quantityWords } from "./delivery-columns.ts";
import { type HeadingMeaning, headingKey, normalizeHeading } from "./heading-meaning.ts";
import { parseLocationHeading } from "./store-columns.ts";
import type { UserColumnMapping } from "./user-column-mapping.ts";

type HeadingTest = (heading: string) => boolean;

/** A test that `containing` has built searches only this many characters at the start of a text. */
const searchedCharactersMax = 100;

/** Builds a test for headings in which one of the patterns matches whole words, in lower case. */
function containing(...patterns: readonly string[]): HeadingTest {
  const pattern = new RegExp(`(?:^| )(?:${patterns.join("|")})(?: |$)`);
  return (heading) => pattern.test(normalizeHeading(heading.slice(0, searchedCharactersMax)));
}

/**
 * Builds a test for headings that one of the patterns matches entirely, in lower case and without spaces. A location
 * such as `@ north` is ignored, and `#` is read as `no`.
 */
function consistingOf(...patterns: readonly string[]): HeadingTest {
  const pattern = new RegExp(`^(?:${patterns.join("|")})$`);
  return (heading) => pattern.test(headingKey(heading.replace(/@.*/s, "").replace(/#|n°/i, " no ")));
}

const numberWords = "(?:no|nr|num|number|nummer|id|code|ref)";
const shipmentWords =
  "(?:ship|shp|shipment|del|deliv|rec|receive|receipt|sent|supplied|d[ie]spatch(?:ed)?|packed)";

const saysShipmentQuantity = consistingOf(
  shipmentWords + quantityWords,
  quantityWords + shipmentWords,
  "supplied|d[ie]spatched",
);
/** Accepts `Qty Received`, as `isDeliveredHeading` does, but also looser headings such as `Ship Qty`. */
export const saysDelivered: HeadingTest = (heading) =>
  isDeliveredHeading(heading) || saysShipmentQuantity(heading);
export const saysCounted = consistingOf(
  `(?:physical|actual|stock|cycle|new|first|second|final|${quantityWords})?(?:re)?count(?:ed)?${quantityWords}?\\d?`,
  `physical(?:${quantityWords}|[qs]oh)?|stocktake|gezählt|zählmenge|istbestand|inventur(?:menge|bestand)?|conteo|compté|geteld`,
);
export const saysStock = containing(
  "(?:in)?stock|[oi]n ?hand|soh|qoh|inventory|available|\\S*bestand|lager|existencias|giacenza|voorraad|estoque",
);

/**
 * Tests whether a heading or the sheet's title says what kind of document the file is. The test `receive` recognizes a
 * delivery note, and the test `count` recognizes a count sheet.
 */
export const namesDocument = {
  receive: containing(
    "(?:delivery|d[ie]spatch) ?(?:note|docket)s?|packing ?(?:list|slip)|goods recei(?:pts?|ved)",
    "lieferschein|bon de livraison|albarán|pakbon",
  ),
  count: containing(
    "stock ?tak(?:e|ing)|(?:stock|cycle|inventory) counts?|count (?:sheet|date)|physical inventory",
    "inventur(?:liste)?|zählliste",
  ),
} as const;

export const isPriceHeading = containing(
  "\\S*price|\\S*cost|rate|msrp|rrp|\\S*preis|prix|precio|prezzo|prijs|preço|ep",
);
/** Whether a heading, such as `Amount` or `Total`, is ambiguous: it may mean a quantity or a sum of money. */
export const isAmountHeading = containing(
  "amount|amt|(?:sub)?total[e]?|sum|net|gross|ext|extended|extension|summe|gesamt|netto|brutto|gp|totaal",
);
/** Whether a heading names the money due for an invoice's line. `Net weight` and `Gross price` are not. */
export const isLineAmountHeading = consistingOf(
  "(?:line|net|total)?(?:amount|total)|(?:total|ext|extended)price|(?:gesamt)?betrag|gesamt(?:preis)?|montant|importe",
);
const isOtherDataHeading = containing(
  "value|\\S*wert|\\S*betrag|montant|importe|tax|vat|gst|mw ?st|tva|iva|disc|discount|rabatt",
  "weight|grams|\\S*gewicht|poids|date|\\S*datum|expiry|by$|read only|not editable",
  "(?:document|reference|id|type|status|comments?|remarks?|bemerkung(?:en)?|signature|initials)$|^(?:comments? )?notes?$",
);
const isLineOrDocumentNumber = consistingOf(
  `(?:po|order)?(?:line|ln|row|pos|position|seq|po|lot|batch|serial|hsn?)(?:item)?${numberWords}?|no|nr|id|sn`,
  `(?:s|sl|sr|lfd|(?:purchase|sales)?order|invoice|delivery|tracking|tag|carton|box|pallet|page|bestell|auftrags)${numberWords}`,
);
export const isBarcodeHeading = containing("bar ?code|(?:ean|gtin|upc|isbn)\\d*|strichcode|barres|barras");
const itemCode = `(?:sku|item|product|article|part|material)${numberWords}`;
/** Whether a heading, such as `Material No`, names a code that may be read as the sku. */
const isSkuLikeHeading = consistingOf(itemCode, "stockcode");
/** Whether a heading names any code of an item, including one that is no sku, such as `Supplier Ref`. */
export const isCodeHeading = consistingOf(
  `(?:supplier|vendor|customer|your|our)?(?:sku|code|ref|${itemCode}|(?:stock|inventory)${numberWords})`,
);
const isBinHeading = consistingOf(
  `(?:storage|stock)?(?:bin|shelf|rack|aisle|slot|bay|zone|area|location|loc){1,2}(?:name|${numberWords})?`,
  "lagerplatz|stellplatz|(?:lager)?fach|regal|emplacement|ubicación",
);
export const isSiteHeading = consistingOf(
  `(?:receiving)?(?:warehouse|wh|whse?|store|site|branch|depot|outlet|filiale|standort|lagerort|almacén|entrepôt)(?:name|${numberWords})?`,
);
/** Whether a heading says where units are: in which bin, such as `Shelf`, or at which site, such as `Warehouse`. */
export const isBinOrSiteHeading: HeadingTest = (heading) => isBinHeading(heading) || isSiteHeading(heading);

const packWords =
  "cartons?|ctns?|cases?|cs|box(?:es)?|bx|pack(?:et|age)?s?|pk[gt]?s?|crates?|pallets?|dozens?|do?z|kartons?|paletten?|colis|cajas?";
/** Whether a cell, such as `Cartons` or `12pk`, speaks of packs. */
export const saysPacks = containing(`\\d*(?:${packWords})\\d*`);
/** Whether a column has the unit of measure, such as `pcs` or `kg`. */
export const isUnitHeading = consistingOf(
  "(?:order|purchase)?(?:units?|uo?m)|unitofmeasure|(?:mengen)?einheit|me|unité|unidad|unità|eenheid",
);
/** Whether a unit of measure is empty or means one piece. The import asks the user about any other unit. */
export const isSingleUnit = (cell: string): boolean =>
  /^(?:1 ?)?(?:|ea|each|pcs?|pces?|pieces?|units?|items?|singles?|nos?|st|stk|stck|stück|stuks?|pièces?|pz|u|un|uds?|unidad(?:es)?|unités?|c62|h87|-)\.?$/i.test(
    cell,
  );

/** Whether a cell, a heading or the sheet's title says that goods did not arrive, or cannot be sold. */
export const saysUndelivered = containing(
  "back ?order(?:ed|s)?|b o|to follow|out of stock|not (?:yet )?(?:shipped|delivered|received)|\\d+ short",
  "outstanding|pending|in transit|cancell?ed|missing|damaged|broken|rejected|rückstand|nachlieferung|reliquat",
);

/** Whether a heading counts something other than single units on the shelf, such as `Cartons` or `Ordered`. */
export const saysOtherQuantity = containing(
  packWords,
  "(?:back ?)?order(?:ed)?|bestell\\S*|expected|outstanding|variance|diff|difference|differenz|adjustment|damaged",
);

/**
 * Whether a heading may mean the quantity even though it also has a word for other data. For example, `Discount qty`
 * has the word "discount", and `Received to date` has the word "date".
 */
const mayStillBeQuantity = containing("qty|quantity|to date");
const saysQuantity = containing(quantityWords);

/** Whether a column cannot be the quantity, because its heading names a price, a code or other data. */
export const isRuledOut: HeadingTest = (heading) =>
  !mayStillBeQuantity(heading) &&
  [isPriceHeading, isOtherDataHeading, isLineOrDocumentNumber, isBarcodeHeading, isCodeHeading].some((test) =>
    test(heading),
  );

/** Whether a heading suggests that its column has the quantity. */
export const suggestsQuantity: HeadingTest = (heading) =>
  [saysQuantity, saysDelivered, saysCounted, saysStock].some((says) => says(heading)) &&
  !isRuledOut(heading) &&
  !isBinHeading(heading);

/**
 * Returns what each heading means in a stock file. `meanings` has what each heading would mean in any other file.
 * `userMapping` has the heading that the user has chosen for an item field, or "" if the user wants that field not to
 * be read.
 *
 * The result differs from `meanings` in these ways:
 * - At most one column has the meaning `quantity`. This choice is provisional, and is enough to find the header row.
 *   The cells below the header later decide which column is read.
 * - If no column identifies the items, an item code such as `Material No` is read as the sku.
 * - If there is no item code either, the description is read as the name.
 */
export function meaningsInStockFile(
  headings: readonly string[],
  meanings: readonly (HeadingMeaning | undefined)[],
  userMapping: UserColumnMapping,
): (HeadingMeaning | undefined)[] {
  let quantityIndex = meanings.findIndex((meaning) => meaning?.field === "quantity");
  const hasQuantityPerLocation = headings.some(parseLocationHeading);
  if (quantityIndex < 0 && !hasQuantityPerLocation)
    quantityIndex = headings.findIndex(
      (heading, i) => meanings[i] === undefined && suggestsQuantity(heading),
    );
  const hasItemColumn = meanings.some((meaning) => ["name", "sku", "product"].includes(meaning?.field ?? ""));
  const userChoseNameColumn = Boolean(userMapping.get("name"));
  const userChoseSkuColumn = Boolean(userMapping.get("sku"));
  const userChoseOrDisabledSku = userMapping.has("sku");
  const needsSku = !hasItemColumn && !userChoseNameColumn && !userChoseOrDisabledSku;
  const codeIndex = needsSku ? headings.findIndex(isSkuLikeHeading) : -1;
  // `userChoseNameColumn` need not be checked here, because `chooseColumns` later prefers the user's column anyway.
  const needsName = !hasItemColumn && !userChoseSkuColumn && codeIndex < 0;
  return meanings.map((meaning, i) => {
    // `match` says how certain a meaning is. The quantity and the item code are only guesses, so they get the least
    // certain value, `qualified`.
    if (i === quantityIndex) return { field: "quantity", match: "qualified" };
    if (i === codeIndex) return { field: "sku", match: "qualified" };
    if (meaning?.field === "description" && needsName) return { ...meaning, field: "name" };
    return meaning?.field === "quantity" ? undefined : meaning;
  });
}
