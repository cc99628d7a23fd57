/**
 * Draws what somebody wants to change in a market, and writes the file with which they try it. It shares no code and no
 * list of words with the importer.
 */
import { buildWorkbook, numericCell, sheetXml } from "../../src/imports/read/xlsx/workbook.test-support.ts";
import type { Dice } from "../intent/table-spellings.ts";
import type { Books, Item } from "./drawn-market.ts";

export type Job = "edit" | "receive" | "count" | "track";

/** What makes a file hard to read, and the jobs in which it occurs. */
export const twistJobs = {
  "skus under a supplier's heading": ["receive", "count"],
  "headings that nobody knows": ["edit", "receive", "count", "track"],
  "a second column of integers": ["receive", "count"],
  "a price merged over two rows": ["edit"],
  "a column of units": ["receive", "count"],
  "a sku copied down": ["edit", "receive", "count"],
  "a size copied down": ["edit", "receive", "count"],
  "skus stored as numbers": ["edit", "receive", "count"],
  "a hidden row": ["edit", "receive", "count", "track"],
  "a hidden column": ["edit", "receive", "count", "track"],
  "a hidden sheet": ["edit", "receive", "count", "track"],
  "an empty cell written as a formula": ["edit", "receive", "count", "track"],
} as const satisfies Record<string, readonly Job[]>;
export type Twist = keyof typeof twistJobs;

/** A file, and all that its author knows about it. */
export interface Attempt {
  readonly job: Job;
  /** The name under which a delivery is received. */
  readonly delivery: string;
  readonly bytes: Uint8Array;
  readonly meant: Books;
  /** The remedies that are true of the file, each as `parameter=value`. */
  readonly truths: readonly string[];
  /** Set if no answer makes the file say what is meant, so that its author must be stopped by a question. */
  readonly isWrong: boolean;
  /** What happens in the market between the preview and the import. */
  meanwhile?(): Promise<void>;
  /** The file as text, for the report of a failure. */
  readonly shown: string;
}

/** `key` names the row's item or order, and `value` is its price, quantity or tracking text. */
type Role = "key" | "value" | "stale" | "other" | "size" | "unit" | "description";
type Row = Partial<Record<Role, string>> & { isHidden?: boolean };

interface Draft {
  readonly headings: Map<Role, string>;
  readonly rows: Row[];
  readonly truths: string[];
  readonly meant: Books;
  hasMergedValue?: boolean;
  hiddenColumn?: Role;
  hiddenSheet?: "alone" | "beside the true one";
  isWrong?: boolean;
}

const valueHeadings = {
  edit: ["Price", "price", "Preis", "Regular price"],
  receive: ["Qty", "Quantity", "Menge", "Qty Received"],
  count: ["Qty", "Counted", "On Hand", "Bestand"],
  track: ["tracking", "Tracking Number"],
};
const inventWord = (dice: Dice): string =>
  dice.pick(["Zor", "Blen", "Kwi"]) + dice.pick(["p", "dax", "mel", "vik"]);

/** A value that nobody means: it exceeds all true ones. */
const staleValue = (dice: Dice, job: Job): string =>
  `${job === "track" ? "OLD " : ""}${dice.between(100, 200)}`;

/** Changes `meant` as the author wants, and returns the rows that say so. One item or order is left out, as `spare`. */
function drawIntention(dice: Dice, job: Job, { items, orders }: Books): { rows: Row[]; spare: Row } {
  if (job === "track") {
    const [spare, ...shipped] = dice.shuffle(orders);
    const rows = shipped.map((order) => {
      order.parcels = [`DHL ${dice.between(1_000, 9_999)}-${order.number}`];
      (items.find(({ sku }) => sku === order.sku) as Item).onHand -= order.quantity;
      return { key: `${order.number}`, value: `${order.parcels}` };
    });
    return { rows, spare: { key: `${spare?.number}` } };
  }
  const [small, spare, large, ...others] = items as [Item, Item, Item, ...Item[]];
  const mark = dice.pick([".", ","]);
  const rows = [small, large, ...others.filter(() => dice.chance(0.7))].map((item) => {
    const units = dice.between(4, 9) * 6;
    if (job === "edit") item.priceMinor += dice.between(1, 800) * dice.pick([1, -1]);
    else item.onHand = units + (job === "receive" ? item.onHand : 0);
    const value = job === "edit" ? (item.priceMinor / 100).toFixed(2).replace(".", mark) : `${units}`;
    return { key: item.sku, size: item.size, value };
  });
  return { rows, spare: { key: spare.sku, size: spare.size } };
}

const twistWriters: Record<Twist, (draft: Draft, dice: Dice, job: Job, spare: Row) => void> = {
  "skus under a supplier's heading"({ headings, rows, truths }, dice, _, spare) {
    const heading = dice.pick(["Acme Part #", "Ihre Nr.", "Cust. Ref", inventWord(dice)]);
    headings.set("key", heading).set("description", "Description");
    for (const [i, row] of [...rows, spare].entries())
      row.description = `${inventWord(dice)} ware, type ${"ABCDEFGH"[i]}`;
    truths.push(`answer=item=${heading}`);
  },
  "headings that nobody knows"({ headings }, dice) {
    headings
      .set("key", dice.pick(["Kode", "Varenr", "Ihr Zeichen"]))
      .set("value", dice.pick(["Zahl", "Wartość", "Wert B"]));
  },
  "a second column of integers"({ headings, rows }, dice, job) {
    headings.set("other", dice.pick(["fiyat", "MRP", "Reorder level", "Ordered"]));
    for (const row of rows) row.other = staleValue(dice, job);
  },
  "a price merged over two rows"(draft) {
    const [small, , large] = draft.meant.items as [Item, Item, Item];
    large.priceMinor = small.priceMinor;
    Object.assign(draft.rows[1] as Row, { value: "" });
    draft.hasMergedValue = true;
  },
  "a column of units"(draft, dice) {
    draft.headings.set("unit", dice.pick(["Unit", "UOM", "Einheit"]));
    for (const row of draft.rows) row.unit = dice.pick(["pcs", "each", ""]);
    const row = dice.pick(draft.rows);
    row.unit = dice.pick(["Tray", "Sleeve", "VE", "Gebinde", "Case", "Karton", inventWord(dice)]);
    // The shop sells either the whole tray, or the six things on it.
    if (dice.chance(0.5)) return void draft.truths.push("answer=unit=confirm", "answer=units=confirm");
    row.value = `${Number(row.value) / 6}`;
    draft.isWrong = true;
  },
  "a sku copied down"({ headings, rows: [small, large], truths }, dice) {
    headings.set("size", dice.pick(["Size", "Größe"]));
    Object.assign(large as Row, { key: small?.key });
    truths.push("answer=variant=options");
  },
  "a size copied down"({ headings, rows: [small, large], truths }, dice) {
    // A row with both cells copied would say nothing of the large shirt.
    if (headings.has("size")) return;
    headings.set("size", dice.pick(["Size", "Größe"]));
    Object.assign(large as Row, { size: small?.size });
    truths.push("answer=variant=sku");
  },
  // The market has such skus, and `save` stores them as Google Sheets does.
  "skus stored as numbers"() {},
  "a hidden row"({ rows, truths }, dice, job, spare) {
    const isMeant = dice.chance(0.4);
    if (isMeant) dice.pick(rows).isHidden = true;
    else rows.push({ ...spare, value: staleValue(dice, job), isHidden: true });
    truths.push(`answer=hidden=${isMeant ? "read" : "skip"}`);
  },
  "a hidden column"(draft, dice, job) {
    const { headings, rows, truths } = draft;
    draft.hiddenColumn = dice.pick(
      job === "receive" || job === "count" ? ["key", "value", "stale"] : ["key", "value"],
    );
    truths.push(`answer=hidden-columns=${draft.hiddenColumn === "stale" ? "skip" : "read"}`);
    if (draft.hiddenColumn !== "stale") return;
    headings.set("stale", dice.pick(valueHeadings[job].filter((one) => one !== headings.get("value"))));
    for (const row of rows) row.stale = staleValue(dice, job);
  },
  "a hidden sheet"(draft, dice) {
    draft.hiddenSheet = dice.pick(["alone", "beside the true one"]);
    if (draft.hiddenSheet !== "alone") draft.truths.push("answer=hidden-sheet=skip", "sheet=Today");
    else if (dice.chance(0.5)) draft.truths.push("answer=hidden-sheet=read", "sheet=Today");
    // The author sees only the cover, and does not know of the table.
    else draft.isWrong = true;
  },
  // A spreadsheet shows `=""` as an empty cell, so the author sees a row that changes nothing.
  "an empty cell written as a formula"({ rows }, _dice, _job, spare) {
    if (!rows.some(({ key }) => key === spare.key)) rows.push({ ...spare, value: '=""' });
  },
};

function saveWorkbook(dice: Dice, job: Job, draft: Draft, roles: readonly Role[]): Uint8Array {
  const decimals = dice.pick(["", ".0"]);
  const store = (cell = "") => {
    if (!/^\d+(?:[.,]\d+)?$/.test(cell)) return cell.replaceAll("&", "&amp;");
    if (/^0\d{4}$/.test(cell)) return ['s="1"', `${Number(cell)}.0`] as const;
    return numericCell(/\D/.test(cell) ? cell.replace(",", ".") : cell + decimals);
  };
  const write = (rows: readonly Row[]): string =>
    sheetXml([
      roles.map((role) => draft.headings.get(role) ?? ""),
      ...rows.map((row) => roles.map((role) => store(row[role]))),
    ]);
  let Today = write(draft.rows);
  for (const [i, { isHidden }] of draft.rows.entries())
    if (isHidden)
      Today = Today.replace(`<row r="${i + 2}"`, `$& ${dice.pick(['hidden="1"', 'hidden="true"'])}`);
  const letter = "ABCDEFGH"[roles.indexOf("value")];
  if (draft.hasMergedValue)
    Today = Today.replace(
      "</sheetData>",
      `$&<mergeCells><mergeCell ref="${letter}2:${letter}3"/></mergeCells>`,
    );
  const column = roles.indexOf(draft.hiddenColumn as Role) + 1;
  if (column > 0)
    Today = Today.replace("<sheetData>", `<cols><col min="${column}" max="${column}" hidden="1"/></cols>$&`);
  const state = dice.pick(["hidden", "veryHidden"]);
  if (draft.hiddenSheet === undefined) return buildWorkbook({ Today });
  if (draft.hiddenSheet === "alone")
    return buildWorkbook({ Cover: sheetXml([["Week 12"]]), Today }, "", "", { Today: state });
  const Old = write(draft.rows.map((row) => ({ ...row, value: staleValue(dice, job) })));
  return buildWorkbook({ Old, Today }, "", "", { Old: state });
}

function saveText(dice: Dice, table: readonly (readonly string[])[]): Uint8Array {
  const separator = dice.pick([",", ";", "\t"]);
  const quote = (cell: string): string => (/[",;]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
  const text = table.map((row) => row.map(quote).join(separator)).join(dice.pick(["\n", "\r\n"]));
  return dice.pick([
    Buffer.from(text),
    Buffer.from(`\ufeff${text}`),
    Buffer.from(`\ufeff${text}`, "utf16le"),
  ]);
}

export function drawFile(dice: Dice, job: Job, books: Books, twists: ReadonlySet<Twist>): Attempt {
  const meant = structuredClone(books);
  const { rows, spare } = drawIntention(dice, job, meant);
  const headings = new Map<Role, string>([
    ["key", dice.pick(job === "track" ? ["order", "Order #"] : ["SKU", "sku", "Artikelnummer"])],
    ["value", dice.pick(valueHeadings[job])],
  ]);
  const draft: Draft = { headings, rows, meant, truths: [] };
  for (const twist of Object.keys(twistWriters) as Twist[])
    if (twists.has(twist)) twistWriters[twist](draft, dice, job, spare);
  const [keyField, valueField] =
    job === "track" ? ["order", "tracking"] : ["sku", job === "edit" ? "price" : "quantity"];
  draft.truths.push(
    `column=${keyField}=${headings.get("key")}`,
    `column=${valueField}=${headings.get("value")}`,
  );
  const roles = dice.shuffle([...headings.keys()]);
  const table = [
    roles.map((role) => headings.get(role) ?? ""),
    ...rows.map((row) => roles.map((role) => row[role] ?? "")),
  ];
  const { truths, isWrong = false, hiddenColumn, hiddenSheet } = draft;
  const needsWorkbook =
    hiddenColumn ??
    hiddenSheet ??
    draft.hasMergedValue ??
    (twists.has("a hidden row") || twists.has("skus stored as numbers"));
  const bytes = needsWorkbook ? saveWorkbook(dice, job, draft, roles) : saveText(dice, table);
  const hidden = { rows: rows.flatMap((row, i) => (row.isHidden ? i + 2 : [])), hiddenColumn, hiddenSheet };
  return {
    job,
    delivery: `Acme ${books.tag}`,
    bytes,
    meant,
    truths,
    isWrong,
    shown: [...table, JSON.stringify(hidden)].join("\n"),
  };
}

export const attemptWith = (
  dice: Dice,
  job: Job,
  table: string[][],
  meant: Books,
  truths: string[] = [],
): Attempt => ({
  ...{ job, meant, truths, delivery: `Acme ${meant.tag}`, isWrong: false },
  bytes: saveText(dice, table),
  shown: table.join("\n"),
});
