/**
 * Describes the mapped columns of options in a generic table (not a shop's export) as a shop's format, so that the
 * reader of shop exports can group its variants too.
 */
import { optionColumns, typedOptionsHeadings } from "./columns/option-headings.ts";
import { createShopFormat } from "./shops/declared-shop-formats.ts";
import type { RowLayout } from "./shops/row-layout.ts";
import type { CellByHeading } from "./shops/shop-format.ts";
import { createShopHeader, type ShopHeader } from "./shops/shop-header.ts";
import type { TableHeader } from "./table-header.ts";

const genericTableFormat = {
  name: "table",
  requiredHeadings: [],
  columns: {},
  handle: ["Handle"],
  parent: ["Parent", "Parent SKU", "Parent ID"],
};

export interface TableLayout extends RowLayout {
  readonly handle: readonly string[];
  readonly parent: readonly string[];
  readonly typedOptionsHeadings: readonly string[];
  readonly madeUpShop: ShopHeader;
  /** The indexes of the columns that distinguish variants. */
  readonly variantColumnIndexes: readonly number[];
}

export function detectTableLayout(
  { readableHeadings, mapping, columns }: TableHeader,
  productRowsAreItems = false,
): TableLayout {
  const headings = readableHeadings.map((heading, i) => heading || `Column ${i + 1}`);
  const { columnIndexOf: indexOf } = createShopHeader(createShopFormat(genericTableFormat), headings);
  // The column `options` beside a column `product` is read as a field, and needs no layout.
  const mapped = (mapping.byField.get("options") ?? []).filter((i) => i !== columns.get("options"));
  const isMapped = (heading: string): boolean => mapped.includes(indexOf(heading) ?? -1);
  const known = optionColumns.filter(([, value]) => isMapped(value));
  const typed = typedOptionsHeadings.filter(isMapped);
  const covered = [...known.flat(), ...typed].map(indexOf);
  const others = mapped.filter((i) => !covered.includes(i)).map((i) => ["", headings[i] ?? ""] as const);
  const layout = {
    ...genericTableFormat,
    options: [...known, ...others],
    typedOptionsHeadings: typed,
    productRowsAreItems,
  };
  const parentIndexes = columns.has("product") ? [] : layout.parent.flatMap((one) => indexOf(one) ?? []);
  return {
    ...layout,
    madeUpShop: createShopHeader(createShopFormat(layout), headings),
    variantColumnIndexes: [...parentIndexes, ...mapped],
  };
}

/** Returns a function that gives a row's cell under the first of several headings that the table has. */
export function createCellLookup({ madeUpShop }: TableLayout, record: readonly string[]): CellByHeading {
  return (...headings) => {
    const columnIndex = headings.map(madeUpShop.columnIndexOf).find((i) => i !== undefined);
    return columnIndex === undefined ? "" : (record[columnIndex] ?? "");
  };
}
