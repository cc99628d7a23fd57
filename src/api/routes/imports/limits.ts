/** Limits on imports of items. A front-end works on one at a time, and refuses others with 409. */
export const importLimits = {
  fileBytes: 64 * 1024 * 1024,
  /** A file that is too large is read to its end up to this size, so that the client receives the refusal. */
  drainBytes: 256 * 1024 * 1024,
  /** Rows that are compared with the market's items at once, unless a product has more variants. */
  rowsPerComparison: 250,
  /** Rows of a table with options that are matched without a pause. Each may be compared with all variants of its product. */
  variantsPerTurn: 25,
  /** Ids, names and other keys in one query. */
  keysPerQuery: 2_000,
  /** New titles that are checked for corrected spellings. An import that only warns also reads at most as many omitted items. */
  titlesCompared: 20_000,
  /** A file is compared again when corrected titles were recognised, and once more for the options of those products. */
  repeatedComparisons: 2,
  /** Maximum encoded size of one part of an import. The market checks and applies a part without pausing. */
  partBytes: 32 * 1024,
  /** Commands that carry out parts of an accepted import, sent at once. */
  partsInFlight: 4,
  /** Maximum number of problems and changes that a reply lists. */
  listed: 100,
  /** The time to carry out an accepted import. After it the client is told that the outcome is unknown. */
  carryOutMs: 120_000,
  /** A connection without traffic is kept open for this long. */
  replyMs: 10 * 60_000,
} as const;
