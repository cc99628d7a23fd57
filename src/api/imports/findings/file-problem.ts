/** Why a file, or a line of it, cannot be used. */
export interface FileProblem {
  /** The line number, from 1 as in editors and spreadsheets. Absent if the problem concerns the whole file. */
  readonly line?: number;
  /** Complete sentences: what is wrong, and what to do. */
  readonly problem: string;
  /** The file's headings. They are included if choosing other columns may fix the problem. */
  readonly headings?: readonly string[];
  /** Set if the problem is a question, which one of these answers settles. */
  readonly choices?: readonly Choice[];
}

export interface Choice {
  /** `ID=VALUE`, where `ID` names the question. */
  readonly answer: string;
  readonly label: string;
  /** The units that the file lists if it is read in this way. */
  readonly units?: number;
}

/** A question about a file. An import without a job does not ask it, and says in `warning` what it did instead. */
export interface Doubt extends FileProblem {
  readonly warning: string;
}

/**
 * Returns the headings to offer to the user as choices: the first 200 that are neither empty nor longer than 100
 * characters.
 */
export const headingsToOffer = (headings: readonly string[]): readonly string[] =>
  headings.filter(({ length }) => length > 0 && length <= 100).slice(0, 200);

export const saveAsCsvAdvice = "In the spreadsheet, choose Save as, then CSV UTF-8.";
