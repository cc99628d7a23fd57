/** How far the reader has come with one lesson. */
export interface LessonProgress {
  readonly isDone: boolean;
  /** What was observed in the lesson's steps so far, as sentences. */
  readonly seen: readonly string[];
}
