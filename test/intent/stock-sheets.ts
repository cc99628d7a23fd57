/**
 * Draws the units that truly arrived or lie on the shelves, and then writes a delivery note or a count sheet about them,
 * with the traps that real ones have. It shares no code and no list of words with the reader.
 */
import { buildWorkbook, numericCell, sheetXml } from "../../src/imports/read/xlsx/workbook.test-support.ts";
import type { Dice, Table } from "./table-spellings.ts";

export type Job = "receive" | "count";
export const traps = ["rivals", "repeats", "hidden", "conflict", "other job"] as const;
export type Trap = (typeof traps)[number];

/** One item at one location. */
export interface Stock {
  readonly sku: string;
  readonly name: string;
  readonly location: string;
  /** The held and the committed units, which are still on the shelf. */
  readonly reserved: number;
}

interface Row {
  readonly stock: Stock;
  readonly bin: string;
  readonly units: number | undefined;
  /** False for a subtotal, a count that was redone, and a row that was filtered out on purpose. */
  readonly isTrue: boolean;
  readonly isHidden?: boolean;
}

/** The rows of one stock, and how its author would say that they combine. `each`: only by listing them. */
interface Group {
  readonly rows: readonly Row[];
  readonly rule: "add" | "last" | "parts" | "each";
}

export interface Sheet {
  readonly table: Table;
  readonly hiddenLines: readonly number[];
  readonly bytes: Uint8Array;
  /** The true units. A stock that is absent must stay as it is. */
  readonly truth: ReadonlyMap<Stock, number>;
  /** By a question's id, the answers that are true. */
  readonly answers: ReadonlyMap<string, readonly string[]>;
}

const quantityHeadings = {
  receive: ["Qty Received", "Delivered", "Ship Qty"],
  count: ["Counted", "Count", "On Hand"],
};
const rivalHeadings = ["Quantity", "Qty", "Ordered", "Backorder", "Expected", "Stock", "Received", "Counted"];

const sum = (rows: readonly Row[]): number => rows.reduce((total, { units = 0 }) => total + units, 0);

const inventWord = (dice: Dice): string =>
  dice.pick(["Zor", "Blen", "Kwi", "Fru"]) +
  dice.pick(["p", "dax", "mel", "vik"]) +
  dice.pick(["", "a", "en"]);

/** Splits units into positive parts. With `isPlain`, none is a sum of others, because each exceeds all earlier ones together. */
function split(dice: Dice, units: number, isPlain: boolean): readonly number[] {
  const most = isPlain ? Math.floor((units - 1) / 2) : units - 1;
  if (most < 1) return [units];
  const part = dice.between(1, most);
  return [...(dice.chance(0.5) ? split(dice, part, isPlain) : [part]), units - part];
}

/** Spreads the units over bins. A doubtful group may also have unnamed bins, a recount or a subtotal. */
function drawGroup(dice: Dice, stock: Stock, units: number, isDoubtful: boolean): Group {
  const rows: Row[] = dice
    .shuffle(split(dice, units, !isDoubtful))
    .map((part, i) => ({ stock, bin: `A-${i + 1}`, units: part, isTrue: true }));
  const shape = isDoubtful ? dice.pick(["bins", "unnamed", "recount", "subtotal", "aisle"]) : "bins";
  if (shape === "unnamed") return { rows: rows.map((row) => ({ ...row, bin: "" })), rule: "add" };
  if (shape === "recount")
    return {
      rows: [{ ...dice.pick(rows), units: dice.between(0, 30), isTrue: false }, ...rows],
      rule: "last",
    };
  if (shape === "bins") return { rows, rule: "add" };
  const covered = shape === "aisle" ? rows.slice(0, 2) : rows;
  const bin = dice.pick(["", "A", "Total", inventWord(dice)]);
  const subtotal = { stock, bin, units: sum(covered), isTrue: false };
  return {
    rows: rows.toSpliced(dice.pick([0, covered.length]), 0, subtotal),
    rule: covered.length === rows.length ? "parts" : "each",
  };
}

function save(dice: Dice, table: Table, hiddenLines: readonly number[]): Uint8Array {
  const separator = dice.pick([",", ";", "\t"]);
  if (hiddenLines.length === 0) return Buffer.from(table.map((row) => row.join(separator)).join("\n"));
  let xml = sheetXml(
    table.map((row) => row.map((cell) => (/^[\d.]+$/.test(cell) ? numericCell(cell) : cell))),
  );
  for (const line of hiddenLines) xml = xml.replace(`<row r="${line}"`, '$& hidden="1"');
  return buildWorkbook({ Sheet: xml });
}

/** Writes a sheet about `stocks`, which belong to at least two items. A sheet without traps leaves no doubt. */
export function drawSheet(dice: Dice, job: Job, stocks: readonly Stock[], has: ReadonlySet<Trap>): Sheet {
  const truth = new Map<Stock, number>();
  const isDoubtful = job === "count" && has.has("repeats");
  const hasBins = has.has("repeats") || dice.chance(0.4);
  const groups = stocks.map((stock, i): Group => {
    const single = (units?: number): Group => ({
      rows: [{ stock, bin: "B-1", units, isTrue: true }],
      rule: "add",
    });
    if (i > 0 && dice.chance(0.15)) return single();
    const units =
      (job === "count" ? stock.reserved : 0) + (i > 0 && dice.chance(0.2) ? 0 : dice.between(2, 40));
    truth.set(stock, units);
    return hasBins && (i === 0 || dice.chance(0.5))
      ? drawGroup(dice, stock, units, isDoubtful)
      : single(units);
  });
  const rows = groups.flatMap((group) => group.rows);
  const answers = new Map<string, readonly string[]>([["job", [job]]]);

  if (has.has("hidden")) {
    const isMeant = dice.chance(0.4);
    answers.set("hidden", [isMeant ? "read" : "skip"]);
    if (job === "count" && !isMeant) answers.set("units", ["confirm"]);
    const at = dice.between(0, rows.length - 1);
    const stray = { stock: dice.pick(stocks), bin: "Z-9", units: dice.between(100, 200), isTrue: false };
    rows.splice(at, isMeant ? 1 : 0, { ...(isMeant ? (rows[at] as Row) : stray), isHidden: true });
  }

  const columns = new Map<string, readonly string[]>();
  const addColumn = (headings: readonly string[], cell: (row: Row, i: number) => unknown): string => {
    const heading = dice.pick(headings.filter((one) => !columns.has(one)));
    columns.set(
      heading,
      rows.map((row, i) => String(cell(row, i) ?? "")),
    );
    return heading;
  };

  // In one row, either the code or the text belongs to another item.
  const slip = has.has("conflict") ? dice.pick(rows.filter((row) => row.isTrue && row.units)) : undefined;
  const wrongField = dice.pick(["sku", "name"] as const);
  const label = (field: "sku" | "name") => (row: Row) =>
    (row === slip && field === wrongField ? stocks.find(({ sku }) => sku !== row.stock.sku) : row.stock)?.[
      field
    ];
  const code = addColumn(["SKU", "Item No"], label("sku"));
  if (slip || dice.chance(0.7)) {
    const text = addColumn(["Description", "Name"], label("name"));
    answers.set("item", [wrongField === "sku" ? text : code]);
  }

  const trueHeadings = has.has("other job")
    ? quantityHeadings[job === "count" ? "receive" : "count"]
    : [
        ...quantityHeadings[job],
        "Qty",
        "Quantity",
        ...(has.size > 0 ? [inventWord(dice), inventWord(dice)] : []),
      ];
  const quantity = addColumn(trueHeadings, ({ units }) => units);
  answers.set("quantity", [quantity]);
  for (let left = has.has("rivals") ? dice.between(1, 2) : 0; left > 0; left--) {
    const [shuffled, odd] = [dice.shuffle(rows), dice.pick(rows)];
    addColumn(
      [...rivalHeadings, ...rivalHeadings.map(() => inventWord(dice))],
      dice.pick<(row: Row, i: number) => unknown>([
        () => dice.between(0, 50),
        (_, i) => shuffled[i]?.units,
        (row) => (row === odd ? (row.units ?? 0) + 1 : row.units),
        (row) => (row === odd ? 7 : ""),
      ]),
    );
  }

  if (hasBins) addColumn(["Bin", "Shelf", "Lagerplatz"], ({ bin }) => bin);
  if (stocks.some(({ location }) => location !== "default"))
    addColumn(["Location"], ({ stock }) => stock.location);
  if (dice.chance(0.5)) addColumn(["Line", "Pos", "No.", "#"], (_, i) => i + 1);
  if (dice.chance(0.5))
    addColumn(
      ["Barcode", "EAN"],
      ({ stock }) => 4_006_381_333_000 + stocks.findIndex(({ sku }) => sku === stock.sku),
    );
  if (dice.chance(0.6)) {
    const [price, decimals] = dice.pick([
      [4.1, 2],
      [3, 2],
      [7, 0],
    ] as const);
    addColumn(["Price", "Unit Price", "Unit Cost"], () => price.toFixed(decimals));
    // Amounts make a count look like a delivery.
    if ((job === "receive" || has.size > 0) && dice.chance(0.6))
      addColumn(["Amount", "Total"], ({ units }) => units && (units * price).toFixed(decimals));
  }

  const headings = dice.shuffle([...columns.keys()]);
  const top = [...dice.pick([[], [], [["Week 12"], [""]]]), headings];
  const table = [...top, ...rows.map((_, i) => headings.map((heading) => columns.get(heading)?.[i] ?? ""))];
  if (!has.has("hidden") && !isDoubtful && dice.chance(0.2))
    table.push(headings.map((heading) => ({ [code]: "Total", [quantity]: `${sum(rows)}` })[heading] ?? ""));
  const linesOf = (isWanted: (row: Row) => unknown): readonly number[] =>
    rows.flatMap((row, i) => (isWanted(row) ? top.length + i + 1 : []));

  const rules = new Set(groups.filter((group) => group.rows.length > 1).map(({ rule }) => rule));
  answers.set("rows", [...(rules.size === 1 ? rules : []), "each"]);
  for (const [i, { rule }] of groups.entries()) {
    for (const line of linesOf((row) => row.stock === stocks[i])) answers.set(`rows-${line}`, [rule]);
  }
  const hiddenLines = linesOf((row) => row.isHidden);
  return { table, hiddenLines, bytes: save(dice, table, hiddenLines), truth, answers };
}
