/** Writes a table in one of the many ways in which people, spreadsheets and other programs save it. */
import { buildWorkbook, sheetXml } from "../../src/imports/read/xlsx/workbook.test-support.ts";
import { integerBetween, type Random } from "../../src/lib/random.ts";

export type Table = readonly (readonly string[])[];

export class Dice {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  between(low: number, high: number): number {
    return integerBetween(this.#random, low, high);
  }

  chance(share: number): boolean {
    return this.#random() < share;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.between(0, choices.length - 1)] as T;
  }

  shuffle<T>(values: readonly T[]): T[] {
    const left = [...values];
    return values.flatMap(() => left.splice(this.between(0, left.length - 1), 1));
  }
}

export const errorValues = ["#N/A", "#REF!", "#VALUE!", "#NV", "#BEZUG!", "#SPILL!", "#¡VALOR!", "Err:502"];

export const spellInteger = (dice: Dice, value: number): string =>
  dice.pick([`${value}`, `${value}`, `${value}.0`, `${value},00`, ` ${value} `]);

/** Saves the table, whose first row has the headings, with its columns in any order. */
export function saveTable(dice: Dice, table: Table): Uint8Array {
  const places = dice.shuffle([...(table[0] ?? []).keys()]);
  const [headings = [], ...body] = table.map((row) => places.map((place) => row[place] ?? ""));
  const rows = [
    ...dice.pick([[], [], [["Week 12"], [""]]]),
    headings,
    ...body.flatMap((row) => dice.pick([[row], [row], [row], [[""], row], [headings, row]])),
  ];
  if (dice.chance(0.05)) {
    const store = (cell: string) =>
      errorValues.includes(cell)
        ? (['t="e"', cell] as const)
        : /^[1-9]\d*$/.test(cell)
          ? (["", cell] as const)
          : cell;
    return buildWorkbook({ Table: sheetXml(rows.map((row) => row.map(store))) });
  }
  const separator = dice.pick([",", ";", "\t", "|"]);
  const quotesAll = dice.chance(0.2);
  const quote = (cell: string): string =>
    quotesAll || cell.includes(separator) || cell.includes('"') ? `"${cell.replaceAll('"', '""')}"` : cell;
  const lines = rows.map((row) => row.map(quote).join(separator));
  const text = [...(dice.chance(0.1) ? [`sep=${separator}`] : []), ...lines].join(dice.pick(["\n", "\r\n"]));
  return dice.pick([
    Buffer.from(text),
    Buffer.from(`\ufeff${text}`),
    Buffer.from(`\ufeff${text}`, "utf16le"),
  ]);
}
