/**
 * Lists every kind of finding: a problem, question or warning that an import reports about an uploaded file. Each code
 * has a meaning, and a verdict for each job in which it can occur. The reference page is generated from this table.
 */

/** What a file is imported for: to edit items, receive a delivery, count the stock, or track parcels. */
export type JobKind = "edit" | "receive" | "count" | "track";

/**
 * What a finding does to the import:
 * - `refuses`: stops it until the user corrects the file or applies a remedy.
 * - `asks`: stops it until the user answers. A request without the parameter `job` cannot answer, and only gets a
 *   warning.
 * - `may ask`: like `asks` if the request has the parameter `ask`. Otherwise it warns.
 * - `warns`: is reported, and the import continues.
 */
type Verdict = "refuses" | "asks" | "may ask" | "warns";
export type Verdicts = Readonly<Partial<Record<JobKind, Verdict>>>;

// These give one verdict to a group of jobs: those that change stock, those that read items, or all jobs.
const stock = (verdict: Verdict): Verdicts => ({ receive: verdict, count: verdict });
const items = (verdict: Verdict): Verdicts => ({ edit: verdict, ...stock(verdict) });
const all = (verdict: Verdict): Verdicts => ({ ...items(verdict), track: verdict });

/** In the meanings, a *bin* is a shelf within a location, and a row's *options* are its size, color and so on. */
export const findingCodes = {
  "hidden-rows": [{ ...items("asks"), track: "may ask" }, "The sheet has hidden rows that would be read."],
  "hidden-columns": [all("may ask"), "A column that would be read is hidden."],
  "hidden-sheet": [all("may ask"), "The table is on a hidden sheet."],
  "other-job": [items("asks"), "The title or the headings suggest another job."],
  "possible-invoice": [
    items("may ask"),
    "A column of amounts in the market's currency suggests a supplier's invoice.",
  ],
  "quantity-column": [stock("asks"), "Several columns may have the quantity."],
  "edited-on-hand": [{ count: "may ask" }, "An export may have the count under `on hand read-only`."],
  "doubtful-units": [stock("asks"), "Rows list packs, or units that did not arrive."],
  "unknown-unit": [stock("may ask"), "A row's unit is neither a single piece nor its item's unit."],
  "sku-column": [items("may ask"), "Rows match no item, but another column has the market's skus."],
  "item-conflict": [stock("asks"), "Two cells of a row name different items."],
  "variant-conflict": [items("may ask"), "A row's sku and its size or color name different items."],
  "repeated-count": [{ count: "asks" }, "An item's rows may be bins, recounts or subtotals."],
  "similar-title": [items("refuses"), "A new item may be an existing one with a corrected title."],
  "renamed-location": [items("refuses"), "A location may be an existing one under another name."],
  "count-surplus": [{ count: "refuses" }, "An item would keep more units than were counted."],
  "unreadable-file": [all("refuses"), "The file is empty, damaged, or not a table."],
  "unknown-encoding": [all("refuses"), "The encoding cannot be recognized."],
  "which-sheet": [all("refuses"), "It is unclear which sheet has the table."],
  "too-large": [all("refuses"), "The file exceeds a limit."],
  "missing-column": [all("refuses"), "The headings, or a column that the job needs, were not found."],
  "no-item-column": [items("refuses"), "No heading says which column names the items."],
  "rival-columns": [all("refuses"), "Two columns have the same meaning and different cells."],
  "unclear-heading": [items("refuses"), "A heading suggests that its numbers mean something else."],
  "wrong-option": [items("refuses"), "A parameter does not fit the file."],
  "decimal-mark": [items("refuses"), "A number such as `1,250` can be read in two ways."],
  "malformed-row": [all("refuses"), "A row does not fit the headings, or names no item."],
  "total-row": [items("refuses"), "A row seems to be a total."],
  "invalid-value": [all("refuses"), "A cell has a value that its column does not allow."],
  "damaged-value": [all("refuses"), "A spreadsheet has changed a cell, or left an error in it."],
  "price-unit": [items("refuses"), "A price seems to confuse cents with whole amounts."],
  "unknown-item": [items("refuses"), "A row matches no item, and cannot add one."],
  "ambiguous-item": [items("refuses"), "A row may mean several items, or duplicate one."],
  "sku-conflict": [items("refuses"), "A row's sku or name belongs to another item."],
  "repeated-item": [items("refuses"), "Several rows or cells set the same value of one item."],
  "invalid-link": [items("refuses"), "A row's product, options or components are invalid."],
  "outdated-export": [items("refuses"), "An edited value has also changed since the export."],
  "unknown-location": [all("refuses"), "The market has no such location."],
  "invalid-location": [items("refuses"), "A location cannot be added or renamed as requested."],
  "missing-location": [items("refuses"), "A row does not say where its units are."],
  "uncounted-bin": [{ count: "refuses" }, "Only some of an item's bins were counted."],
  "no-own-stock": [items("refuses"), "A row gives units to a bundle that has no stock of its own."],
  "reserved-units": [items("refuses"), "A quantity conflicts with held or committed units."],
  "stock-limit": [items("refuses"), "A stock would be negative or too large."],
  "parcel-conflict": [{ track: "refuses" }, "A parcel contradicts its order or the pick list."],
  "order-closed": [{ track: "refuses" }, "The order is cancelled or fully refunded."],
  "market-refusal": [all("refuses"), "The market's own checks refuse the change."],
  "skipped-row": [all("warns"), "A row is skipped."],
  "unread-sheet": [all("warns"), "Other sheets have content too."],
  "unread-column": [all("warns"), "A column that may matter was not read."],
  "adjusted-value": [items("warns"), "A value was shortened, rounded or otherwise adjusted."],
  restriction: [items("warns"), "A column restricts selling."],
  "uncertain-match": [items("warns"), "A row differs from the item to which it is applied."],
  "possible-duplicate": [items("warns"), "A new item resembles an existing one."],
  "stock-meaning": [items("warns"), "The stock changes in a way that may be unexpected, or not at all."],
  "sale-change": [items("warns"), "An item goes on sale, becomes free, or ships differently."],
  "foreign-export": [items("warns"), "The export is from another market, so all of its values apply."],
  "incomplete-check": [items("warns"), "A check could not be completed."],
  "unknown-status": [{ track: "warns" }, "A parcel's status is not understood."],
  "further-parcel": [{ track: "warns" }, "A row may mean a parcel that the order has already."],
} as const satisfies Record<string, readonly [Verdicts, meaning: string]>;

export type FindingCode = keyof typeof findingCodes;
