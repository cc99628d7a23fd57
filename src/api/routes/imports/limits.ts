/** Limits on imports of items. A front-end runs one import at a time, and refuses others with 409. */
export const importLimits = {
  fileBytes: 64 * 1024 * 1024,
  /** A file that is too large is read to its end up to this size, so that the client receives the refusal. */
  drainBytes: 256 * 1024 * 1024,
  /** How many rows are compared with the market's items in one batch, unless a product has more variants than this. */
  rowsPerComparison: 250,
  /**
   * How many rows with options (size, colour) are matched before yielding to the event loop. Each such row may be
   * compared with all variants of its product.
   */
  variantsPerTurn: 25,
  /** Maximum number of ids, names and skus that one query looks up. */
  keysPerQuery: 2_000,
  /**
   * Maximum number of new titles that are checked for resemblance to existing items. With `similar=warn`, it also
   * limits how many existing items they are compared with.
   */
  titlesCompared: 20_000,
  /**
   * Maximum number of extra passes over a file: one after corrected titles were recognised, and one for those products'
   * options.
   */
  repeatedComparisons: 2,
  /**
   * Maximum encoded size of one part of an import. It is small because a replica checks and applies a part in one step.
   */
  partBytes: 32 * 1024,
  /** How many commands that each apply one part of a committed import are submitted at the same time. */
  partsInFlight: 4,
  /** Maximum number of problems and changes that a reply lists. */
  listed: 100,
  /**
   * How long the front-end waits for a committed import to be applied, before telling the client that the outcome is
   * unknown.
   */
  carryOutMs: 120_000,
  /** How long an import's connection may stay idle while the client waits for the reply. */
  replyMs: 10 * 60_000,
} as const;
