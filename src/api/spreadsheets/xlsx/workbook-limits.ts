/** A workbook beyond these is refused. */
export const workbookLimits = {
  /** Of its XML. Pictures are not unpacked. */
  unpackedBytes: 128 * 1024 * 1024,
  parts: 5_000,
  /** The rows of each sheet times its columns, up to its last value, summed over the sheets. */
  cells: 20_000_000,
  heapMiB: 1_024,
  readMs: 120_000,
} as const;
