/** Aligns the columns of a table for the terminal. */

/** Joins rows into lines. Each column that has a minimum width grows to fit its longest cell; later ones are not padded. */
export function alignColumns(rows: readonly (readonly string[])[], minWidths: readonly number[]): string {
  const widths = minWidths.map((min, i) => Math.max(min, ...rows.map((row) => row[i]?.length ?? 0)));
  return rows.map((row) => row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join(" ")).join("\n");
}
