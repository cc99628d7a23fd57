/**
 * WooCommerce's export of products. A row of type `variation` refers to its parent, of type `variable`, by sku or as
 * `id:12`. A parent that keeps the stock of its variations becomes their pool.
 */

import { stripIdDecimals } from "../../cells/spoiled-codes.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import type { ShopFormat, ShopReader, ShopRow } from "./shop-format.ts";
import {
  ambiguousParent,
  missingProductWarning,
  numberedPairs,
  poolItem,
  productRowSkipReason,
  requiresShippingFromType,
  retiredFromStatus,
} from "./shop-format.ts";

/** WooCommerce itself has no limit. */
const attributesMax = 20;

/** A row may have several types, as in `variation, virtual`. */
const typesOf = ({ cell }: ShopRow): string[] =>
  cell("Type")
    .toLowerCase()
    .split(/\s*,\s*/);
const idOf = ({ cell }: ShopRow): string => (cell("ID") === "" ? cell("SKU") : `id:${cell("ID")}`);
const keysOf = (row: ShopRow): string[] => [idOf(row), row.cell("SKU")].filter(Boolean).map(stripIdDecimals);
const parentOf = ({ cell }: ShopRow): string => stripIdDecimals(cell("Parent"));
const ownQuantity = ({ cells }: ShopRow): string => (cells.quantity ?? "").replace(/^parent$/i, "");

function createReader(): ShopReader {
  const parents = new Map<string, { readonly id: string; readonly cells: FieldTexts }>();
  const ambiguousKeys = new Set<string>();
  /** Has the parents whose stock is used. If a virtual variation uses it, the pool must not require shipping. */
  const isVirtualByPool = new Map<string, boolean>();
  return {
    scan(row) {
      const [types, id, { cells }] = [typesOf(row), idOf(row), row];
      if (types.includes("variation") && ownQuantity(row) === "" && !isVirtualByPool.get(parentOf(row)))
        isVirtualByPool.set(parentOf(row), cells.requiresShipping === "no");
      for (const key of types.includes("variable") ? keysOf(row) : []) {
        const other = parents.get(key);
        if (other && (other.id !== id || other.cells.name !== cells.name)) ambiguousKeys.add(key);
        parents.set(key, { id, cells });
      }
    },
    read(row) {
      const [types, { cell, cells }] = [typesOf(row), row];
      const item = { id: idOf(row), codeIfNameTaken: cell("ID") };
      if (types.includes("grouped")) return "it only groups other items";
      if (types.includes("variable")) {
        const uses = keysOf(row).flatMap((key) => isVirtualByPool.get(key) ?? []);
        if (!cells.quantity || uses.length === 0) return productRowSkipReason;
        return poolItem(row, { ...item, cells: uses.includes(true) ? { requiresShipping: "no" } : {} });
      }
      if (!types.includes("variation")) return item;
      if (ambiguousKeys.has(parentOf(row))) return ambiguousParent(parentOf(row), "id:12");
      const [parent, quantity] = [parents.get(parentOf(row)), ownQuantity(row)];
      if (parent === undefined) {
        row.warn(missingProductWarning);
        return { ...item, cells: { quantity } };
      }
      const { name: product = "", sku, description = "", category = "", retired, maxPerOrder } = parent.cells;
      const options = numberedPairs(attributesMax, (n) => ({
        name: cell(`Attribute ${n} name`),
        value: cell(`Attribute ${n} value(s)`).replaceAll("\\,", ","),
      }));
      const pool = { id: parent.id, name: product, codeIfNameTaken: sku || parent.id.slice("id:".length) };
      return {
        ...item,
        cells: {
          quantity,
          description: cells.description || description,
          category: cells.category || category,
          ...(cells.name === product && { name: "" }),
          ...(retired === "yes" && { retired }),
          ...(parent.cells.hidden === "yes" && { hidden: "yes" }),
          ...(maxPerOrder && { maxPerOrder }),
        },
        variant: { productId: parent.id, product, options },
        ...(quantity === "" && parent.cells.quantity && { pool }),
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
  converters: {
    // The export writes line breaks as `\n`.
    description: (cell) => cell.replaceAll("\\n", " "),
    // Takes the last part of the first category path: `Clothing > Shirts, Sale` gives `Shirts`.
    category: (cell) =>
      (cell.split(/(?<!\\),/, 1)[0] ?? "").replaceAll("\\,", ",").replace(/^.*>/s, "").trim(),
    // Under `Published`, 1 is on sale. 0 (private), -1 (draft) and 2 retire and hide the item.
    retired: retiredFromStatus({ active: [1], retired: [0, -1, 2] }),
    requiresShipping: requiresShippingFromType,
  },
  discounts: ["Sale price"],
  createReader,
};
