/** How far the reader has come with one lesson. */
export interface LessonProgress {
  readonly isDone: boolean;
  /** What was seen of its steps, as sentences. */
  readonly seen: readonly string[];
}
