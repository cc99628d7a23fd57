/**
 * The first pass over a generic table (one that is not a known shop platform's export). It learns two things that no
 * single row shows: which names are shared by several skus, and whether some rows are variants of others. For example,
 * `Shirt, S` and `Shirt, M` under `Name, Size` are two variants of one product, and not the same item twice.
 */

import { requestLimits } from "../../market/values/request-limits.ts";
import { shortenText, toSingleLine } from "../cells/fitted-text.ts";
import { stripIdDecimals } from "../cells/spoiled-codes.ts";
import { nameKey } from "./columns/exported-item.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import { optionsLabel } from "./columns/item-row.ts";
import { readRowOptions } from "./shops/row-layout.ts";
import { isOwnExport, type TableHeader } from "./table-header.ts";
import { createCellLookup, type TableLayout } from "./table-layout.ts";

const comparableName = (name: string): string => shortenText(nameKey(toSingleLine(name)));

/** What has been seen in the rows that share a name. */
interface NameSummary {
  /** The first sku that any of these rows had, or "" while none had a sku. */
  firstSku: string;
  /** The options of the first row, as one text. */
  readonly firstOptions: string;
  hasSeveralSkus: boolean;
}

/** Call `prescan` for every row before any other method. */
export class GenericTablePrescan {
  readonly #header: TableHeader;
  readonly #layout: TableLayout;
  readonly #summaryByName = new Map<string, NameSummary>();
  /** The cells of the `Parent` column, in which a variant refers to its product by name, sku or id. */
  readonly #parentReferences = new Set<string>();
  /**
   * The names, skus and ids of the rows whose price cell is empty. If a `Parent` cell refers to such a row, that row
   * describes a whole product, and the referring row is one of the product's variants.
   */
  readonly #referencesWithoutPrice = new Set<string>();
  /** Whether a row was seen that makes sense only as a variant. */
  #hasVariantRow = false;

  constructor(header: TableHeader, layout: TableLayout) {
    this.#header = header;
    this.#layout = layout;
  }

  /**
   * `record` is the list of a row's texts. The second parameter has the same texts by item field. A field is "" if its
   * cell is empty, and `undefined` if the table has no such column.
   */
  prescan(record: readonly string[], { name, sku = "", price }: FieldTexts): void {
    // The limit bounds the memory. No market has room for more names.
    const hasTooManyNames = this.#summaryByName.size > requestLimits.itemsMax;
    if (name === undefined || isOwnExport(this.#header) || hasTooManyNames) return;
    const cellUnder = createCellLookup(this.#layout, record);
    const options = optionsLabel(readRowOptions(cellUnder, this.#layout));
    const parent = cellUnder(...this.#layout.parent);
    if (parent !== "") this.#parentReferences.add(stripIdDecimals(parent));
    if (name === "") {
      // A row without a name is a variant if it names a parent, or if it has options and a named row precedes it.
      const followsNamedRow = this.#summaryByName.size > 0;
      this.#hasVariantRow ||= parent !== "" || (options !== "" && followsNamedRow);
      return;
    }
    if (price === "")
      for (const reference of [name, sku, cellUnder("ID")])
        this.#referencesWithoutPrice.add(stripIdDecimals(reference));
    const key = comparableName(name);
    const summary = this.#summaryByName.get(key) ?? {
      firstSku: sku,
      firstOptions: options,
      hasSeveralSkus: false,
    };
    this.#summaryByName.set(key, summary);
    summary.firstSku ||= sku;
    summary.hasSeveralSkus ||= sku !== "" && sku !== summary.firstSku;
    // Rows with the same name but different options are variants of one product.
    this.#hasVariantRow ||= options !== summary.firstOptions;
  }

  hasSeveralSkus(name: string): boolean {
    return this.#summaryByName.get(comparableName(name))?.hasSeveralSkus === true;
  }

  /** Whether some rows make sense only as variants of other rows, although no `product` column says so. */
  impliesVariants(): boolean {
    if (this.#header.columns.has("product")) return false;
    if (this.#hasVariantRow) return true;
    return [...this.#parentReferences].some((parent) => this.#referencesWithoutPrice.has(parent));
  }
}
