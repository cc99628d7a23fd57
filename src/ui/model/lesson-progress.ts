/** The user's progress in one lesson of the course. */
export interface LessonProgress {
  readonly isDone: boolean;
  /** What was observed in the lesson's steps so far, as sentences. */
  readonly seen: readonly string[];
}
