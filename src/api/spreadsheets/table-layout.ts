/** Describes how generic tables, which are not a known shop platform's export, list product variants. */
import { formatOf, numberedHeadings } from "./shops/described-shops.ts";
import type { RowLayout } from "./shops/row-layout.ts";
import { type ShopHeader, shopHeader } from "./shops/shop-header.ts";
import type { TableHeader } from "./table-header.ts";

const optionColumns = (...lines: readonly string[]) =>
  lines
    .join(" ")
    .split(" ")
    .map((heading) => ["", heading] as const);

/** The usual option columns, in the order in which they appear in a variant's name. */
const usualOptions = [
  ...numberedHeadings("Option # Name", "Option # Value", [..."123"]),
  ...numberedHeadings("Option Name #", "Option Value #", [..."123"]),
  ...optionColumns("Variant Variation Size Color Colour Variante Größe Farbe Taille Couleur"),
];

/** The headings for size and colour in further languages. An empty `--column options=` turns their recognition off. */
const otherOptions = optionColumns(
  "Talla Tamaño Taglia Misura Tamanho Maat Grösse Groesse Pointure Storlek Størrelse Koko Rozmiar Velikost",
  "Méret Mărime Beden Ukuran Μέγεθος Размер Розмір サイズ 尺码 사이즈",
  "Colore Cor Kleur Färg Farve Farge Väri Kolor Barva Szín Culoare Renk Warna Χρώμα Цвет Колір カラー 颜色 색상",
);

const table = {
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

export function tableLayout({ headings, columns, namedOption }: TableHeader): TableLayout {
  const { placeOf } = shopHeader(formatOf(table), headings);
  const isFree = (heading: string): boolean => ![undefined, ...columns.values()].includes(placeOf(heading));
  const options = [
    ...usualOptions.filter(([, heading]) => placeOf(heading) !== undefined),
    ...otherOptions.filter(([, heading]) => namedOption !== "" && isFree(heading)),
  ];
  if (namedOption && !options.some(([, heading]) => placeOf(heading) === placeOf(namedOption)))
    options.push(["", namedOption]);
  const optionCell =
    namedOption === undefined && !columns.has("product") ? ["Options", "Option"].filter(isFree) : [];
  const layout = { ...table, options, optionCell };
  const read = columns.has("product") ? [] : [...table.parent, ...options.flat(), ...optionCell];
  return {
    ...layout,
    shop: shopHeader(formatOf(layout), headings),
    places: read.filter(Boolean).flatMap((heading) => placeOf(heading) ?? []),
  };
}
