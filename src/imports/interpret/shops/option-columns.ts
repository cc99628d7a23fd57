/** Reads a variant's options, such as its size, from their columns. */

import { type Pair, readPairs } from "../../cells/pair-list.ts";
import { headingKey } from "../../map/heading-key.ts";
import type { RowLayout } from "./grouped-rows.ts";
import type { ColumnFinder } from "./shop-format.ts";

/** A column with the option's name, or "" if the other heading is the name, and the column with its value. */
type OptionColumns = readonly [nameHeading: string, valueHeading: string];
type OptionLayout = Required<Pick<RowLayout, "options" | "optionNames">>;

/** `#` stands for each of the `numbers`. */
export const numberedColumns = (name: string, value: string, numbers = [..."123456"]): OptionColumns[] =>
  numbers.map((n) => [name.replace("#", n), value.replace("#", n)]);

/** A variant's name and its stored identity list the options in this order, so the order must never change. */
const knownColumns: readonly OptionColumns[] = [
  ...numberedColumns("Option # Name", "Option # Value", [..."123"]),
  ...numberedColumns("Option Name #", "Option Value #", [..."123"]),
  ...[
    "Variant Variation Size Color Colour Variante Größe Farbe Taille Couleur",
    "Talla Tamaño Taglia Misura Tamanho Maat Grösse Groesse Pointure Storlek Størrelse Koko Rozmiar Velikost",
    "Méret Mărime Beden Ukuran Μέγεθος Размер Розмір サイズ 尺码 사이즈",
    "Colore Cor Kleur Färg Farve Farge Väri Kolor Barva Szín Culoare Renk Warna Χρώμα Цвет Колір カラー 颜色 색상",
  ].flatMap((words) => words.split(" ").map((heading): OptionColumns => ["", heading])),
];
/** Under these headings, one cell has all options, as in `size=42; color=red`. */
const typedHeadings: readonly string[] = ["Options", "Option"];
const optionKeys = new Set([...knownColumns.flat(), ...typedHeadings].map(headingKey));

export const isOptionHeading = (heading: string): boolean => optionKeys.has(headingKey(heading));

export const hasTypedOptions = (heading: string): boolean =>
  typedHeadings.map(headingKey).includes(headingKey(heading));

/** Only this many characters of a cell with several options are parsed. */
export const optionCharactersMax = 1_000;

/** Parses `name=value` pairs, or one value of at most two words. */
export function parseTyped(whole: string): readonly Pair[] {
  const cell = whole.slice(0, optionCharactersMax);
  if (cell.includes("=")) return readPairs(cell).filter(({ name, value }) => name !== "" && value !== "");
  return /^[^\s,;|]+(?:\s[^\s,;|]+)?$/.test(cell) ? [{ name: "Option", value: cell }] : [];
}

export const optionsIn = (
  columns: readonly OptionColumns[],
  typed: readonly string[] = [],
): OptionLayout => ({
  optionNames: columns.map(([name]) => name),
  options: ({ cell }, names = []) => [
    ...columns.flatMap(([nameHeading, valueHeading], i) => {
      // A code may precede a color's name, as in `#ffffff:white`.
      const value = cell(valueHeading).replace(/^(?:#\w+|rgb\(.*?\)):/i, "");
      if (/^(?:default (?:title|option value))?$/i.test(value)) return [];
      if (nameHeading === "" && /^[^=]+=./.test(value)) return parseTyped(value);
      return { name: (nameHeading && cell(nameHeading)) || names[i] || valueHeading, value };
    }),
    ...parseTyped(cell(...typed)),
  ],
});

/** The options of a table that no platform exported. `mapped` has the indexes of their columns. */
export function mappedOptions(
  mapped: readonly number[],
  headings: readonly string[],
  indexOf: ColumnFinder,
): OptionLayout {
  const isMapped = (heading: string): boolean => mapped.includes(indexOf(heading) ?? -1);
  const known = knownColumns.filter(([, value]) => isMapped(value));
  const typed = typedHeadings.filter(isMapped);
  const covered = [...known.flat(), ...typed].map(indexOf);
  const others = mapped.filter((i) => !covered.includes(i)).map((i) => ["", headings[i] ?? ""] as const);
  return optionsIn([...known, ...others], typed);
}
