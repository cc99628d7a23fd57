/**
 * Lists every kind of finding: a problem, question or warning that an import reports about an uploaded file. Each code
 * has a verdict and a meaning, which are the same for every caller. The reference page is generated from this table.
 */

/** What a file is imported for: to edit items, receive a delivery, count the stock, or track parcels. */
export type JobKind = "edit" | "receive" | "count" | "track";

/**
 * What a finding does to the import:
 * - `refuses`: stops it until the user corrects the file or applies a remedy.
 * - `asks`: stops it until the user answers.
 * - `warns`: reports something certain, and the import continues.
 */
type Verdict = "refuses" | "asks" | "warns";

/** In the meanings, a *bin* is a shelf within a location, and a row's *options* are its size, color and so on. */
export const findingCodes = {
  "which-columns": ["asks", "A column that the job needs is not known, or a column is in doubt."],
  "which-headings": ["asks", "No heading is known, so the first row may be a row of data."],
  "hidden-rows": ["asks", "The sheet has hidden rows that would be read."],
  "hidden-columns": ["asks", "A column that would be read is hidden."],
  "hidden-sheet": ["asks", "The table is on a hidden sheet."],
  "other-job": ["asks", "The title or the headings suggest another job."],
  "doubtful-units": ["asks", "Rows list packs, or units that did not arrive."],
  "unknown-unit": ["asks", "A row's unit is neither a single piece nor its item's unit."],
  "item-conflict": ["asks", "Two cells of a row name different items."],
  "variant-conflict": ["asks", "A row's sku and its size or color name different items."],
  "uncertain-match": ["asks", "A row has the sku of an item, and another name."],
  "unknown-status": ["asks", "A parcel's status, or a new item's restriction, is not understood."],
  "repeated-count": ["asks", "An item's rows may be bins, recounts or subtotals."],
  "moved-stock": ["asks", "Units have left or arrived since the count sheet was exported."],
  "repeated-delivery": ["asks", "A recent delivery with another name has the same rows."],
  "repeated-edit": ["asks", "A stock has changed since the export by just the amount of its edit."],
  "foreign-export": ["asks", "An export from another market, or from before a restore, would change items."],
  "further-parcel": ["asks", "A row may mean a parcel that the order has already."],
  "unnamed-items": ["asks", "A parcel's rows name only some of the items that its order has left."],
  "similar-title": ["refuses", "An added item may be an existing one, because no skus tell them apart."],
  "count-surplus": ["refuses", "An item would keep more units than were counted."],
  "unreadable-file": ["refuses", "The file is empty, damaged, or not a table."],
  "unknown-encoding": [
    "asks",
    "The file is not in UTF-8, and the parameter `encoding` names no other encoding.",
  ],
  "which-sheet": ["refuses", "It is unclear which sheet has the table."],
  "too-large": ["refuses", "The file exceeds a limit."],
  "missing-column": ["refuses", "The parameter `column` names no column of the file, or several."],
  "rival-columns": ["refuses", "A row has two different prices."],
  "unclear-heading": ["refuses", "A heading suggests that its numbers mean something else."],
  "wrong-option": ["refuses", "A parameter does not fit the file."],
  "decimal-mark": ["refuses", "A number such as `1,250` can be read in two ways."],
  "malformed-row": ["refuses", "A row does not fit the headings, or names no item."],
  "total-row": ["refuses", "A row seems to be a total."],
  "invalid-value": ["refuses", "A cell has a value that its column does not allow."],
  "damaged-value": ["refuses", "A spreadsheet has changed a cell, or left an error in it."],
  "price-unit": ["refuses", "A price seems to confuse cents with whole amounts."],
  "unknown-item": ["refuses", "A row matches no item, and cannot add one."],
  "ambiguous-item": ["refuses", "A row may mean several items, or duplicate one."],
  "sku-conflict": ["refuses", "A row's sku or name belongs to another item."],
  "repeated-item": ["refuses", "Several rows or cells set the same value of one item."],
  "invalid-link": ["refuses", "A row's product, options or components are invalid."],
  "outdated-export": ["refuses", "An edited value has also changed since the export."],
  "outdated-preview": ["refuses", "The import would make other changes than the preview that it names."],
  "unknown-location": ["refuses", "The market has no such location."],
  "invalid-location": ["refuses", "A location cannot be added or renamed as requested."],
  "missing-location": ["refuses", "A row does not say where its units are."],
  "uncounted-bin": ["refuses", "Only some of an item's bins were counted."],
  "no-own-stock": ["refuses", "A row gives units to a bundle that has no stock of its own."],
  "reserved-units": ["refuses", "A quantity conflicts with held or committed units."],
  "stock-limit": ["refuses", "A stock would be negative or too large."],
  "parcel-conflict": ["refuses", "A parcel contradicts its order or the pick list."],
  "order-closed": ["refuses", "The order is cancelled or fully refunded."],
  "market-refusal": ["refuses", "The market's own checks refuse the change."],
  "skipped-row": ["warns", "A row is skipped."],
  "unread-sheet": ["warns", "Other sheets have content too."],
  "unread-column": ["warns", "A column of discounts was not read."],
  "adjusted-value": ["warns", "A value was shortened, rounded or otherwise adjusted."],
  restriction: ["warns", "A column restricts selling, or its restriction is not applied."],
  "stock-meaning": ["warns", "The stock changes in a way that may be unexpected, or not at all."],
  "sale-change": ["warns", "An item goes on sale, becomes free, or ships differently."],
  "incomplete-check": ["warns", "A check could not be completed."],
} as const satisfies Record<string, readonly [Verdict, meaning: string]>;

export type FindingCode = keyof typeof findingCodes;

export const stopsImport = (code: FindingCode): boolean => findingCodes[code][0] !== "warns";
