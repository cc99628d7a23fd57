/** The headings of the columns that have a variant's options, such as its size. */

import { headingKey } from "../../map/heading-key.ts";

/** A column with the option's name, or "" if the heading is the name, and the column with its value. */
type OptionColumns = readonly [nameHeading: string, valueHeading: string];

const numbered = (name: string, value: string): OptionColumns[] =>
  [..."123"].map((n) => [name.replace("#", n), value.replace("#", n)]);

/** A variant's name and its stored identity list the options in this order, so the order must never change. */
export const optionColumns: readonly OptionColumns[] = [
  ...numbered("Option # Name", "Option # Value"),
  ...numbered("Option Name #", "Option Value #"),
  ...[
    "Variant Variation Size Color Colour Variante Größe Farbe Taille Couleur",
    "Talla Tamaño Taglia Misura Tamanho Maat Grösse Groesse Pointure Storlek Størrelse Koko Rozmiar Velikost",
    "Méret Mărime Beden Ukuran Μέγεθος Размер Розмір サイズ 尺码 사이즈",
    "Colore Cor Kleur Färg Farve Farge Väri Kolor Barva Szín Culoare Renk Warna Χρώμα Цвет Колір カラー 颜色 색상",
  ].flatMap((words) => words.split(" ").map((heading): OptionColumns => ["", heading])),
];

/** Under these headings, one cell has all options, as in `size=42; color=red`. */
export const typedOptionsHeadings: readonly string[] = ["Options", "Option"];

const optionKeys = new Set([...optionColumns.flat(), ...typedOptionsHeadings].map(headingKey));

export const isOptionHeading = (heading: string): boolean => optionKeys.has(headingKey(heading));
