/** The replies of release 0.9 that were corrected on purpose. */
import type { ReplyDifference } from "./reply-differences.ts";

interface FileDifference extends ReplyDifference {
  readonly request: string;
  readonly file: string;
}

/** Each key says what was corrected, and its function recognizes the differences that follow. */
const corrections: Readonly<Record<string, (difference: FileDifference) => boolean>> = {};

export const isCorrected = (difference: FileDifference): boolean =>
  Object.values(corrections).some((explains) => explains(difference));
