/**
 * Detects how an imported generic table (not a known shop platform's export) lists product variants: which columns have
 * options, such as `Size`, and which name a variant's product, such as `Parent`. The result is expressed as a shop
 * format, so that the reader of shop exports can read such a table too.
 */
import { createShopFormat, numberedOptionHeadings } from "./shops/declared-shop-formats.ts";
import type { RowLayout } from "./shops/row-layout.ts";
import type { CellByHeading } from "./shops/shop-format.ts";
import { createShopHeader, type ShopHeader } from "./shops/shop-header.ts";
import type { TableHeader } from "./table-header.ts";

/**
 * Turns space-separated headings, such as `"Size Color"`, into the pairs in which a format lists its options. The first
 * heading of a pair is the column with the option's name, and the second is the column with its value. `Size` becomes
 * `["", "Size"]`: no column has the name, so the option is named after the heading `Size`.
 */
const optionColumns = (...wordLists: readonly string[]) =>
  wordLists.flatMap((words) => words.split(" ")).map((heading) => ["", heading] as const);

/**
 * The common headings of columns with a variant's options, such as size or colour. A variant's name lists its options
 * in this order.
 */
const commonOptionColumns = [
  ...numberedOptionHeadings("Option # Name", "Option # Value", [..."123"]),
  ...numberedOptionHeadings("Option Name #", "Option Value #", [..."123"]),
  ...optionColumns("Variant Variation Size Color Colour Variante Größe Farbe Taille Couleur"),
];

/**
 * Headings for size and colour in more languages. A user can turn their recognition off with an empty `--column
 * options=`.
 */
const otherLanguageOptionColumns = optionColumns(
  "Talla Tamaño Taglia Misura Tamanho Maat Grösse Groesse Pointure Storlek Størrelse Koko Rozmiar Velikost",
  "Méret Mărime Beden Ukuran Μέγεθος Размер Розмір サイズ 尺码 사이즈",
  "Colore Cor Kleur Färg Farve Farge Väri Kolor Barva Szín Culoare Renk Warna Χρώμα Цвет Колір カラー 颜色 색상",
);

/**
 * The part of the format that all generic tables share. `requiredHeadings` is empty, because this format is never
 * detected by its headings. `columns` is empty, because the `TableHeader` already says which column has which field.
 */
const genericTableFormat = {
  name: "table",
  requiredHeadings: [],
  columns: {},
  handle: ["Handle"],
  parent: ["Parent", "Parent SKU", "Parent ID"],
};

export interface TableLayout extends RowLayout {
  /** The headings of a column whose value all variants of a product share. */
  readonly handle: readonly string[];
  /** The headings of a column in which a variant names its product. */
  readonly parent: readonly string[];
  /** The headings of a column with all options in one cell, such as `size=42; color=red`. */
  readonly typedOptionsHeadings: readonly string[];
  /** This layout in the form in which the reader of shop exports needs it. */
  readonly madeUpShop: ShopHeader;
  /** The indexes of the columns that distinguish variants. */
  readonly variantColumnIndexes: readonly number[];
}

export function detectTableLayout(header: TableHeader): TableLayout {
  // `columns` has the columns that already supply an item field.
  const { headings, columns, bareOptionHeading, areOptionsTurnedOff } = header;
  // This header serves only to find a column by its heading, in the same way as in a shop's export.
  const { columnIndexOf: indexOf } = createShopHeader(createShopFormat(genericTableFormat), headings);
  const isPresent = (heading: string): boolean => indexOf(heading) !== undefined;
  const isPresentAndUnused = (heading: string): boolean =>
    isPresent(heading) && ![...columns.values()].some((index) => index === indexOf(heading));
  // With an empty `--column options=`, only the options under the common headings are read.
  const otherLanguageColumns = areOptionsTurnedOff ? [] : otherLanguageOptionColumns;
  const options = [
    ...commonOptionColumns.filter(([, heading]) => isPresent(heading)),
    // A heading in another language counts only if its column does not already supply an item field.
    ...otherLanguageColumns.filter(([, heading]) => isPresentAndUnused(heading)),
  ];
  // A column with values such as `XL` that the user chose is an option too, but must not be listed twice.
  if (bareOptionHeading && !options.some(([, heading]) => indexOf(heading) === indexOf(bareOptionHeading)))
    options.push(["", bareOptionHeading]);
  // A `product` column already says which rows are variants of one product, so no other column has to show that.
  const hasProductColumn = columns.has("product");
  // *Typed* options are written out in one cell, as in `size=42; color=red`. The user's own choice overrides them.
  const seeksTypedOptions = !areOptionsTurnedOff && !bareOptionHeading && !hasProductColumn;
  const typedOptionsHeadings = seeksTypedOptions ? ["Options", "Option"].filter(isPresentAndUnused) : [];
  const layout = { ...genericTableFormat, options, typedOptionsHeadings };
  // `options.flat()` contains "" for each option that has no column for its name. `filter(Boolean)` below drops those.
  const variantHeadings = hasProductColumn
    ? []
    : [...genericTableFormat.parent, ...options.flat(), ...typedOptionsHeadings];
  return {
    ...layout,
    madeUpShop: createShopHeader(createShopFormat(layout), headings),
    variantColumnIndexes: variantHeadings.filter(Boolean).flatMap((heading) => indexOf(heading) ?? []),
  };
}

/** Returns a function that gives a row's cell under the first of several headings that the table has. */
export function createCellLookup({ madeUpShop }: TableLayout, record: readonly string[]): CellByHeading {
  return (...headings) => {
    const columnIndex = headings.map(madeUpShop.columnIndexOf).find((i) => i !== undefined);
    return columnIndex === undefined ? "" : (record[columnIndex] ?? "");
  };
}
