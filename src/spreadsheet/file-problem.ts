/** Why a file, or a line of it, cannot be used. */
export interface FileProblem {
  /** From 1, as editors and spreadsheets count. Absent: it concerns the whole file. */
  readonly line?: number;
  /** Complete sentences: what is wrong, and what to do. */
  readonly problem: string;
}

export const saveAsCsv = "In the spreadsheet, choose Save as, then CSV UTF-8.";
