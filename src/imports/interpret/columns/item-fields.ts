/**
 * The fields of an imported item, each with the headings that shop platforms and spreadsheets use for it. A *term*
 * is an optional setting of an item, such as `hidden` or `maxPerOrder`. Each term is a field.
 */
import { type TermName, termsWith } from "../../../market/items/term-declarations.ts";

export type ItemField = TermName | keyof typeof headingLists;

/**
 * The cell texts of one row, by item field. An empty cell gives "". A field without a column is absent. `published` has
 * no column: it is "yes" if a status such as `Visible` says so (restrictions.ts).
 */
export type FieldTexts = Partial<Record<ItemField | "published", string>>;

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

export const headingsOf = (field: ItemField): readonly string[] => headingLists[field].split(/,\s+/);

export const allItemFields = Object.keys(headingLists) as readonly ItemField[];
const canonicalHeadings = new Map(allItemFields.map((field) => [field, headingsOf(field)[0]]));

/** The heading that exports and messages use for a field, such as `max per order`. */
export const canonicalHeading = (field: ItemField): string => canonicalHeadings.get(field) ?? field;

const splitWords = (...lines: readonly string[]): readonly string[] => lines.join(" ").split(" ");

/**
 * Words that may appear beside a column's name without changing its meaning, as in `Current stock`. A heading with any
 * other word means something else, such as `Units on order`, `Cost price` or `Supplier code`.
 */
export const headingQualifiers: Readonly<Partial<Record<ItemField, readonly string[]>>> = {
  sku: splitWords("stock number no nr nummer"),
  price: [
    ...["per unit", "per item", "per piece"],
    ...splitWords(
      "regular normal regulärer régulier reguliere current each in",
      "ex excl excluding excluded inc incl including included exkl inkl vat tax gst mwst ht ttc",
    ),
  ],
  quantity: [
    ...["on hand", "in hand", "in stock", "in warehouse", "number in", "number of", "no of"],
    ...splitWords("current total count counted level physical warehouse lager aktueller disponible"),
  ],
  currency: splitWords("price code iso"),
};
