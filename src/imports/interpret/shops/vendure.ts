/**
 * Reads Vendure's product import file. A row without a name is another variant of the product in the previous row.
 * Lists within a cell are separated by `|`. If a column exists in several languages, such as `name:en` and `name:de`,
 * the first of those columns is read.
 *
 * `cellUnder(…)` gives a row's cell by its heading. In `requiredHeadings`, `|` means "or".
 */
import type { FieldTexts } from "../columns/item-fields.ts";
import type { ShopFormat, ShopReader } from "./shop-format.ts";

const splitList = (cell: string): readonly string[] => cell.split("|").map((part) => part.trim());

function createReader(): ShopReader {
  /** The product of the latest row that has a name. `groups` are the names of its options, such as size. */
  let product: { readonly id: string; readonly cells: FieldTexts; readonly groups: readonly string[] };
  product = { id: "", cells: {}, groups: [] };
  return {
    readItem(cellUnder, cells) {
      if (cells.name)
        product = {
          id: cellUnder("slug") || cellUnder("sku"),
          cells,
          groups: splitList(cellUnder("optionGroups")),
        };
      const { name = "", description = "", category = "" } = product.cells;
      const options = splitList(cellUnder("optionValues"))
        // A group's name may be followed by its code: `size:shoe-size`.
        .map((value, i) => ({ name: product.groups[i]?.split(":", 1)[0] || `Option ${i + 1}`, value }))
        .filter(({ value }) => value !== "");
      // In both results, `id` stays empty, because the sku identifies the item.
      if (options.length === 0 || name === "") return { id: "", cells: { name, description, category } };
      // The row is a variant. Its name stays empty here, because a variant is named after its product and options.
      return {
        id: "",
        cells: { name: "", description, category },
        variant: { productId: product.id, product: name, options },
      };
    },
  };
}

export const vendure: ShopFormat = {
  name: "vendure",
  requiredHeadings: ["name", "optionGroups", "optionValues", "sku"],
  columns: {
    name: ["name"],
    sku: ["sku"],
    description: ["description"],
    category: ["facets"],
    price: ["price"],
    quantity: ["stockOnHand"],
  },
  // Facets are tags, such as `category:Mugs|brand:Acme`. Only the category, `Mugs`, is imported.
  cellConverters: { category: (cell) => /(?:^|\|)\s*category:([^|]*)/i.exec(cell)?.[1]?.trim() ?? "" },
  // Removes the language, so that `name:en` matches the heading `name`.
  bareHeading: (heading) => heading.replace(/:[a-z]{2}(?:_\w+)?$/i, ""),
  createReader,
};
