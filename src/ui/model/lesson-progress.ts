export interface LessonProgress {
  /** Whether any attempt has completed the lesson. */
  readonly isDone: boolean;
  /** Why this market cannot show the lesson. */
  readonly obstacle: string | undefined;
}

/** What one run of a lesson has shown, as sentences. */
export interface LessonVerdict {
  /** Whether the log and the client have both shown what the lesson promises. */
  readonly isDone: boolean;
  readonly seen: readonly string[];
}
