/**
 * Reads WooCommerce's product export. WooCommerce calls a variant a *variation*, and its product the *parent*. A row of
 * type `variation` refers to its parent, of type `variable`, by sku or as `id:12`.
 *
 * WooCommerce may keep the stock on the parent instead of its variations. The parent is then imported as a *pool*: a
 * retired item, which cannot be ordered, and whose stock the variations share.
 *
 * `cellUnder(…)` gives a row's cell by its heading. In `requiredHeadings`, `|` means "or".
 */

import { stripIdDecimals } from "../../cells/spoiled-codes.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import {
  ambiguousParentRow,
  type CellByHeading,
  missingProductWarning,
  poolCells,
  poolWarning,
  productRowSkipReason,
  readNumberedColumnPairs,
  requiresShippingFromType,
  retiredCellConverter,
  type ShopFormat,
  type ShopReader,
  warnAboutIgnoredPrice,
} from "./shop-format.ts";

/** Maximum number of attribute columns that are read. WooCommerce itself has no limit. */
const attributesMax = 20;

/** Whether the row has this product type. A row may have several, as in `variation, virtual`. */
const hasType = (type: string, cellUnder: CellByHeading): boolean =>
  cellUnder("Type")
    .toLowerCase()
    .split(",")
    .some((one) => one.trim() === type);
const rowId = (cellUnder: CellByHeading): string =>
  cellUnder("ID") === "" ? cellUnder("SKU") : `id:${cellUnder("ID")}`;
/** The identifiers by which variations may refer to the parent in this row. */
const keysOfParentRow = (cellUnder: CellByHeading): readonly string[] =>
  [rowId(cellUnder), cellUnder("SKU")].filter(Boolean).map(stripIdDecimals);
const parentKey = (cellUnder: CellByHeading): string => stripIdDecimals(cellUnder("Parent"));
const inheritsStock = ({ quantity = "" }: FieldTexts): boolean =>
  quantity === "" || /^parent$/i.test(quantity);

/**
 * Creates a reader that makes two passes. `prescan` sees every row first, and collects the parents. `readItem` then
 * returns a row's item, or a text that says why the row is skipped. The `cells` of a returned item override the row's
 * own cells, field by field.
 */
function createReader(): ShopReader {
  const parents = new Map<string, { readonly id: string; readonly cells: FieldTexts }>();
  /** The parents whose variations share one stock, by the id or sku that the variations' rows use. */
  const sharedStockKeys = new Set<string>();
  /**
   * The parents whose stock is shared by a virtual variation (one that is not shipped). Such a parent must not be
   * marked as requiring shipping, because the virtual variation would inherit that.
   */
  const virtualStockKeys = new Set<string>();
  /** The ids and skus that several parents have. */
  const ambiguousKeys = new Set<string>();
  return {
    prescan(cellUnder, cells) {
      if (hasType("variation", cellUnder) && inheritsStock(cells)) {
        sharedStockKeys.add(parentKey(cellUnder));
        if (cells.requiresShipping === "no") virtualStockKeys.add(parentKey(cellUnder));
      }
      if (!hasType("variable", cellUnder)) return;
      for (const key of keysOfParentRow(cellUnder)) {
        const other = parents.get(key);
        if (other && (other.id !== rowId(cellUnder) || other.cells.name !== cells.name))
          ambiguousKeys.add(key);
        parents.set(key, { id: rowId(cellUnder), cells });
      }
    },
    readItem(cellUnder, cells, warn) {
      const id = rowId(cellUnder);
      // `codeIfNameTaken` is appended to the name if another item has the same name and this item has no sku.
      const identity = { id, codeIfNameTaken: cellUnder("ID") };
      if (hasType("grouped", cellUnder)) return "it only groups other items";
      if (hasType("variable", cellUnder)) {
        const isPool = cells.quantity && keysOfParentRow(cellUnder).some((key) => sharedStockKeys.has(key));
        if (!isPool) return productRowSkipReason;
        warn(poolWarning);
        const hasVirtualVariation = keysOfParentRow(cellUnder).some((key) => virtualStockKeys.has(key));
        const shipping = hasVirtualVariation ? { requiresShipping: "no" } : undefined;
        return { ...identity, cells: { ...poolCells, ...shipping }, isPool: true };
      }
      // The price is the "Regular price", unless the user has chosen "Sale price" as the price column.
      const readsSalePrice = cells.price === cellUnder("Sale price");
      if (!readsSalePrice) warnAboutIgnoredPrice(cellUnder, warn, "Sale price");
      if (!hasType("variation", cellUnder)) return identity;
      if (ambiguousKeys.has(parentKey(cellUnder)))
        return ambiguousParentRow(parentKey(cellUnder), { exampleId: "id:12" });
      const parent = parents.get(parentKey(cellUnder));
      const quantity = inheritsStock(cells) ? "" : (cells.quantity ?? "");
      if (parent === undefined) {
        warn(missingProductWarning);
        return { ...identity, cells: { quantity } };
      }
      const { name: product = "", sku, description = "", category = "", retired, maxPerOrder } = parent.cells;
      const options = readNumberedColumnPairs(attributesMax, (n) => ({
        name: cellUnder(`Attribute ${n} name`),
        value: cellUnder(`Attribute ${n} value(s)`).replaceAll("\\,", ","),
      }));
      const usesParentStock = quantity === "" && Boolean(parent.cells.quantity);
      return {
        ...identity,
        cells: {
          quantity,
          description: cells.description || description,
          category: cells.category || category,
          // A name that only repeats the product's is cleared, so that the variant is named after its options too.
          ...(cells.name === product && { name: "" }),
          ...(retired === "yes" && { retired }),
          ...(parent.cells.hidden === "yes" && { hidden: "yes" }),
          ...(maxPerOrder && { maxPerOrder }),
        },
        variant: { productId: parent.id, product, options },
        ...(usesParentStock && {
          // This code makes the pool's name unique. It is the parent's sku, or else the 12 of `id:12`.
          pool: { id: parent.id, name: product, codeIfNameTaken: sku || parent.id.slice("id:".length) },
        }),
      };
    },
  };
}

export const wooCommerce: ShopFormat = {
  name: "woocommerce",
  requiredHeadings: ["ID|SKU", "Type", "Regular price", "Parent|Published"],
  columns: {
    name: ["Name"],
    sku: ["SKU"],
    description: ["Description", "Short description"],
    category: ["Categories"],
    price: ["Regular price"],
    quantity: ["Stock"],
    retired: ["Published"],
    requiresShipping: ["Requires shipping", "Type"],
  },
  translations: {
    Type: ["Typ", "Tipo"],
    SKU: ["Artikelnummer", "UGS"],
    Name: ["Nom", "Nome", "Nombre"],
    Published: ["Veröffentlicht", "Publié", "Pubblicato", "Publicado"],
    Description: ["Beschreibung", "Descrizione", "Descripción"],
    "Short description": ["Kurzbeschreibung", "Description courte", "Breve descrizione", "Descripción corta"],
    Categories: ["Kategorien", "Catégories", "Categorie", "Categorías"],
    "Regular price": ["Regulärer Preis", "Tarif régulier", "Prezzo di listino", "Precio normal"],
    "Sale price": ["Angebotspreis", "Tarif promo", "Prezzo in offerta", "Precio rebajado"],
    Stock: ["Bestand", "Lager", "Lagerbestand", "Magazzino", "Inventario"],
    Parent: ["Übergeordnetes Produkt", "Genitore", "Superior"],
    "Attribute # name": [
      "Attribut # Name",
      "Nom de l’attribut #",
      "Nome dell’attributo #",
      "Nombre del atributo #",
    ],
    "Attribute # value(s)": [
      "Attribut # Wert(e)",
      "Valeur(s) de l’attribut #",
      "Valore dell’attributo #",
      "Valor(es) del atributo #",
    ],
  },
  cellConverters: {
    // The export writes line breaks as `\n`.
    description: (cell) => cell.replaceAll("\\n", " "),
    // Takes the last part of the first category path: `Clothing > Shirts, Sale` gives `Shirts`.
    category: (cell) =>
      (cell.split(/(?<!\\),/, 1)[0] ?? "").replaceAll("\\,", ",").replace(/^.*>/s, "").trim(),
    // Under `Published`, 1 is on sale. 0 (private), -1 (draft) and 2 retire and hide the item.
    retired: retiredCellConverter({ active: [1], retired: [0, -1, 2] }),
    requiresShipping: requiresShippingFromType,
  },
  createReader,
};
