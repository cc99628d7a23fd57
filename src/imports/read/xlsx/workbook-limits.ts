/**
 * Limits for an imported .xlsx workbook, which a worker thread converts to CSV. A workbook that exceeds one is refused.
 * Together they bound that thread's memory: its heap, the CSV text, and a copy of the file.
 */
export const workbookLimits = {
  /** Maximum size of the XML that is read. Pictures are not unpacked. */
  unpackedBytes: 128 * 1024 * 1024,
  /** Maximum size of all sheets as CSV, which repeats each text that the workbook stores only once. */
  textBytes: 128 * 1024 * 1024,
  /** Maximum size of one XML tag or text node. */
  tokenBytes: 4 * 1024 * 1024,
  /** Maximum number of files in the workbook's zip archive. */
  parts: 5_000,
  /** Maximum number of cells in all sheets together. A sheet counts as rows times columns, up to its last content. */
  cells: 20_000_000,
  /** Maximum number of columns in a sheet, as in Excel. */
  columns: 16_384,
  /** The heap limit of the thread. It must hold the shared strings, at up to two bytes per character. */
  heapMiB: 320,
  /** Maximum time for reading one workbook. */
  readMs: 120_000,
} as const;
