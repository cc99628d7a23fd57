/** Settles which of several columns is read, if their headings have the same meaning. */
import { cellText } from "../../cells/cell-text.ts";

/** Whether the row has a value in the column `other`, and not the same one in the column `chosen`. */
export const contradicts = (
  row: readonly string[],
  chosen: number,
  other: number,
  read = cellText,
): boolean =>
  (row[other] ?? "").trim() !== "" && read((row[other] ?? "").trim()) !== read((row[chosen] ?? "").trim());

/**
 * Chooses the first of the columns `places` that is not empty. `rival` is another one that contradicts it, so the user
 * must choose. `copies` are those that only repeat it in these rows.
 */
export function settleRivalColumns(
  places: readonly number[],
  rows: readonly (readonly string[])[],
  read = cellText,
): {
  readonly chosen: number | undefined;
  readonly rival?: number | undefined;
  readonly copies: readonly number[];
} {
  const [chosen = places[0], ...others] = places.filter((i) => rows.some((row) => row[i]?.trim()));
  const rival = others.find((other) => rows.some((row) => contradicts(row, chosen ?? other, other, read)));
  return { chosen, rival, copies: others };
}

export const rivalColumnsSentence = (
  what: string,
  places: readonly number[],
  headings: readonly string[],
): string =>
  `Both ${places.map((i) => `${JSON.stringify(headings[i])} (column ${i + 1})`).join(" and ")} may be the ${what}.`;
