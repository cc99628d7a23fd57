/** Describes how generic tables, which are not a known shop platform's export, list product variants. */
import { createShopFormat, numberedOptionHeadings } from "./shops/declared-shop-formats.ts";
import type { RowLayout } from "./shops/row-layout.ts";
import { createShopHeader, type ShopHeader } from "./shops/shop-header.ts";
import type { TableHeader } from "./table-header.ts";

const optionColumns = (...lines: readonly string[]) =>
  lines
    .join(" ")
    .split(" ")
    .map((heading) => ["", heading] as const);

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

const genericTableFormat = {
  name: "table",
  signs: [],
  columns: {},
  handle: ["Handle"],
  parent: ["Parent", "Parent SKU", "Parent ID"],
};

export interface TableLayout extends RowLayout {
  readonly handle: readonly string[];
  readonly parent: readonly string[];
  readonly optionCell: readonly string[];
  readonly shop: ShopHeader;
  /** The indexes of the columns that distinguish variants. */
  readonly places: readonly number[];
}

export function detectTableLayout({ headings, columns, namedOption }: TableHeader): TableLayout {
  const { placeOf } = createShopHeader(createShopFormat(genericTableFormat), headings);
  const isFree = (heading: string): boolean => ![undefined, ...columns.values()].includes(placeOf(heading));
  const options = [
    ...commonOptionColumns.filter(([, heading]) => placeOf(heading) !== undefined),
    ...otherLanguageOptionColumns.filter(([, heading]) => namedOption !== "" && isFree(heading)),
  ];
  if (namedOption && !options.some(([, heading]) => placeOf(heading) === placeOf(namedOption)))
    options.push(["", namedOption]);
  const optionCell =
    namedOption === undefined && !columns.has("product") ? ["Options", "Option"].filter(isFree) : [];
  const layout = { ...genericTableFormat, options, optionCell };
  const read = columns.has("product") ? [] : [...genericTableFormat.parent, ...options.flat(), ...optionCell];
  return {
    ...layout,
    shop: createShopHeader(createShopFormat(layout), headings),
    places: read.filter(Boolean).flatMap((heading) => placeOf(heading) ?? []),
  };
}
