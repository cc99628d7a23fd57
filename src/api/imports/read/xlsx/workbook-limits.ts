/**
 * A workbook that exceeds these limits is refused. Together they bound the reading thread's memory: its heap, the CSV
 * text, and a copy of the file.
 */
export const workbookLimits = {
  /** Maximum size of the XML that is read. Pictures are not unpacked. */
  unpackedBytes: 128 * 1024 * 1024,
  /**
   * Maximum size of all sheets as CSV. The CSV can be much larger than the workbook, which stores each repeated text
   * only once.
   */
  textBytes: 128 * 1024 * 1024,
  /** Maximum size of one XML tag or text node. */
  tokenBytes: 4 * 1024 * 1024,
  parts: 5_000,
  /**
   * Maximum number of cells in all sheets together. A sheet's count is rows times columns, ignoring empty ones at the
   * end.
   */
  cells: 20_000_000,
  /** Maximum number of columns in a sheet, as in Excel. */
  columns: 16_384,
  /**
   * The heap limit of the reading thread. It must hold the workbook's shared strings, at up to two bytes per character.
   */
  heapMiB: 320,
  readMs: 120_000,
} as const;
