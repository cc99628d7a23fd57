/**
 * The fields of an imported item, each with the headings that shop platforms and spreadsheets use for it. A *term*
 * is an optional setting of an item, such as `hidden` or `maxPerOrder`. Each term is a field.
 * The parameter `column` names a field by any of its headings.
 */

import { type TermName, termsWith } from "../../../market/items/term-declarations.ts";
import type { Phrase } from "../../findings/finding.ts";
import { answerRemedy, type ColumnAnswers, type FieldList } from "../../map/column-answers.ts";
import { headingCharactersMax, normalizeHeading, remarkPattern } from "../../map/heading-key.ts";

export type ItemField = TermName | keyof typeof headingLists;

/**
 * The cell texts of one row, by item field. An empty cell gives "". A field without a column is absent. `published` and
 * `restriction` have no column: restrictions.ts sets them from a status such as `Visible`.
 */
export type FieldTexts = Partial<Record<ItemField | "published" | "restriction", string>>;

/** The terms whose value is an integer, such as `maxPerOrder`. */
const integerTerms = termsWith("kind", "count");

export const numberFields = ["price", "priceMinor", "quantity", ...integerTerms] as const;

/** The headings of each field, as `normalizeHeading` writes them. Exports write the first. */
const headingLists = {
  name: `name, item, item name, product name, article, article name, artikel, artikelname,
    artikelbezeichnung, bezeichnung, produkt, produktname, nom, nom du produit, produit,
    désignation, nombre, producto, artículo, nome, prodotto, naam, artikelnaam, produto, namn, navn`,
  sku: `sku, code, item code, product code, item number, item no, article number, article no,
    part number, part no, product id, barcode, bar code, ean, ean code, ean 13, gtin, upc, isbn,
    artikelnummer, artikelnr, artikel nr, art nr, artnr, strichcode, référence, reference,
    code article, code barres, código, codigo, código de barras, codice, codice articolo`,
  // The API and exports call the description "title", and the category "topic".
  description: `title, description, item description, product description, long name, full name, titel,
    beschreibung, titre, título, descripción, descrizione, titolo, omschrijving`,
  category: `topic, category, product category, group, product group, department, genre, subject, thema,
    kategorie, warengruppe, catégorie, categoría, categoria, categorie`,
  // The long heading is PrestaShop's, whose `Unit price` is the price per liter or kilogram.
  price: `price, unit price, item price, sale price, sales price, selling price, retail price,
    list price, price tax excluded or price tax included, preis, einzelpreis, stückpreis,
    verkaufspreis, vk, vk preis, prix, prix unitaire, prix de vente, precio, precio unitario,
    prezzo, prijs, preço, pris, cena`,
  priceMinor: `price cents, price minor, price cent, price ct, price in cents, price pence,
    price in pence, preis cent, preis in cent`,
  quantity: `quantity, counted, physical count, gezählt, qty, stock, in stock, on hand, quantity on hand,
    stock level, stock quantity, units, inventory, available, menge, anzahl, bestand,
    lagerbestand, auf lager, stück, quantité, en stock, cantidad, existencias, quantità,
    giacenza, aantal, voorraad, quantidade, estoque, antal`,
  retired: "retired, discontinued, ausgelaufen, archived",
  hidden: "hidden",
  requiresShipping: "requires shipping",
  coversBundles: "covers bundles",
  maxPerOrder: "max per order, maximum per order",
  maxPerCustomer: "max per customer, maximum per customer",
  availableFrom: "available from",
  availableUntil: "available until",
  unit: "unit, unit of measure, uom, einheit, mengeneinheit, unité, unidad, unità, eenheid",
  location: "location",
  product: "product",
  options: "options",
  productTerms: "product terms",
  uses: "uses",
  // Bazaar's export records the item's state here, so that an import can tell which cells were edited.
  exported: "as exported",
  currency: "currency, währung, devise, moneda, valuta",
} satisfies Record<TermName, string> & Record<string, string>;

const headingsOf = (field: ItemField): readonly string[] => headingLists[field].split(/,\s+/);

const allItemFields = Object.keys(headingLists) as readonly ItemField[];
const canonicalHeadings = new Map(allItemFields.map((field) => [field, headingsOf(field)[0]]));

/** The heading that exports and messages use for a field, such as `max per order`. */
export const canonicalHeading = (field: ItemField): string => canonicalHeadings.get(field) ?? field;

/**
 * Words that may appear beside a column's name without changing its meaning, as in `Current stock`. A heading with any
 * other word means something else, such as `Units on order`, `Cost price` or `Supplier code`.
 */
const headingQualifiers: Readonly<Partial<Record<ItemField, string>>> = {
  sku: "stock, number, no, nr, nummer",
  price: `per unit, per item, per piece, regular, normal, regulärer, régulier, reguliere, current, each, in, ex,
    excl, excluding, excluded, inc, incl, including, included, exkl, inkl, vat, tax, gst, mwst, ht, ttc`,
  quantity: `on hand, in hand, in stock, in warehouse, number in, number of, no of, current, total, count,
    counted, level, physical, warehouse, lager, aktueller, disponible`,
  currency: "price, code, iso",
};

/** Headings are compared without spaces, because some, such as `UNITSINSTOCK` and `Lagermenge`, have none. */
const withoutSpaces = (text: string): string => text.replaceAll(" ", "");

const fieldsByName: ReadonlyMap<string, ItemField> = new Map(
  allItemFields.flatMap((field) => headingsOf(field).map((name) => [withoutSpaces(name), field] as const)),
);

/** Finds the item field that has this name or alias. */
export const findFieldByName = (name: string): ItemField | undefined =>
  fieldsByName.get(withoutSpaces(normalizeHeading(name)));

const alternationPattern = (names: readonly string[]): string => `(?:${withoutSpaces(names.join("|"))})`;

/**
 * For each field that has `headingQualifiers`, builds a pattern that matches one of its names with qualifying words
 * around it, as in `Current stock level`.
 */
function qualifiedHeadingPatterns(currency: string): readonly (readonly [ItemField, RegExp])[] {
  return allItemFields.flatMap((field) => {
    const qualifiers = headingQualifiers[field]?.split(/,\s+/);
    if (qualifiers === undefined) return [];
    const names = headingsOf(field);
    // One name may qualify another, as in `Inventory Qty`.
    const words = [...qualifiers, ...names.filter((name) => !name.includes(" "))];
    // Allow at most four extra words. Without a limit the pattern could backtrack heavily, because names such as
    // `stock` and `stock level` overlap.
    const extraWords = `${alternationPattern(field === "price" ? [...words, currency.toLowerCase()] : words)}{0,4}`;
    const optionalPrefix = "(?:products?|items?|articles?|variants?|artikel|produkt)?";
    const pattern = new RegExp(`^${optionalPrefix}${extraWords}${alternationPattern(names)}${extraWords}$`);
    return [[field, pattern] as const];
  });
}

/**
 * Returns a function that maps a heading to the item field that it names, in a market with this currency. A bracketed
 * remark is ignored unless it is part of a known name: `Price (in cents)` is a known name, while `Unit price (EUR)` is
 * read as `unit price`.
 */
export function createHeadingRecognizer(currency: string): (heading: string) => ItemField | undefined {
  const patterns = qualifiedHeadingPatterns(currency);
  return (heading) => {
    if (heading === "" || heading.length > headingCharactersMax) return undefined;
    const withoutRemarks = normalizeHeading(heading.replace(remarkPattern, " "));
    const findQualified = () =>
      patterns.find(([, pattern]) => pattern.test(withoutSpaces(withoutRemarks)))?.[0];
    return findFieldByName(heading) ?? findFieldByName(withoutRemarks) ?? findQualified();
  };
}

/** A *bin* is a shelf within a location. */
export type ColumnField = ItemField | "bin";
export type UserColumnMapping = ColumnAnswers<ColumnField>;

/** Returns the field's name as it is typed on the command line, such as `max-per-order`. */
export const columnOptionName = (field: ColumnField): string =>
  field === "bin" ? field : canonicalHeading(field).replaceAll(" ", "-");

export const itemColumnFields: FieldList<ColumnField> = {
  all: [...allItemFields, "bin"],
  repeatable: ["options", "bin"],
  nameOf: columnOptionName,
  find: (name) => (name === "bin" ? name : findFieldByName(name)),
};

/** All that a delivery or a count reads. The title and the unit only serve to check the row against its item. */
export const stockFields: readonly ColumnField[] = [
  ...(["name", "sku", "description", "product", "options"] as const),
  ...(["quantity", "unit", "location", "bin"] as const),
];

export const columnRemedy = (field: ItemField, column?: string | number): Phrase =>
  answerRemedy(columnOptionName(field), column);
