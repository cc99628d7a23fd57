/**
 * Limits on importing a file of items. A front-end (an API server) runs one import at a time, and refuses others with
 * status 409.
 */
export const importLimits = {
  fileBytes: 64 * 1024 * 1024,
  /** Maximum number of columns that have a heading. */
  columnsMax: 2_000,
  /** Maximum length of a row. It is high because descriptions can contain embedded images. */
  rowCharacters: 4 * 1024 * 1024,
  /** An oversized upload is read and discarded, up to this many bytes, so that the client receives the refusal. */
  drainBytes: 256 * 1024 * 1024,
  /** How many rows are matched in one batch, unless a product has more variants. Other loops yield after this many. */
  rowsPerBatch: 250,
  /** The same for slower work: matching a row with all variants of its product, or checking a count's totals. */
  slowRowsBetweenYields: 25,
  /** This many rows of a file are searched for the market's skus in columns that are not read. */
  rowsSearchedForSkus: 10_000,
  /** Maximum number of ids, names and skus that one query looks up. */
  keysPerQuery: 2_000,
  /**
   * An import's rows are sent to the market in parts of at most this encoded size and this many rows. They are small
   * because a replica checks and applies a part without yielding to other requests.
   */
  partBytes: 32 * 1024,
  partRows: 250,
  /** Maximum length of a list in a reply, such as its problems or its changes. */
  listLengthMax: 100,
  /** Maximum number of changed values in a preview. */
  previewValuesMax: 1_000,
  /** Maximum number of skipped unknown items that a reply lists. */
  listedUnknownRowsMax: 10_000,
  /** How long to wait for a committed import to be applied, before telling the client that the outcome is unknown. */
  applyWaitMs: 120_000,
  /** How long an import's connection may stay idle while the client waits for the reply. */
  replyMs: 10 * 60_000,
} as const;
