/**
 * Operating failures: errors that occur although nobody made a mistake. The table says for each whether the request
 * certainly had no effect (*definite*: retry freely) or may have had one (*indefinite*: retry only with the same
 * key). api/http/request/problem.ts says what clients are told.
 */

interface FailureFacts {
  readonly definite: boolean;
}

export const failures = {
  /** No majority, no leader, or a full queue. The request was refused before it was appended. */
  unavailable: { definite: true },
  /** This replica is not the leader. It appended nothing. */
  "not-leader": { definite: true },
  /** The request was appended, or may have been, and its outcome was not known in time. */
  "outcome-unknown": { definite: false },
  /** The disk failed or is full. */
  storage: { definite: false },
  /** Data on disk is damaged, or belongs to another version, market or replica. */
  "wrong-data": { definite: true },
} as const satisfies Record<string, FailureFacts>;

export type FailureCode = keyof typeof failures;

export class OperatingFailure extends Error {
  override readonly name = "OperatingFailure";
  readonly code: FailureCode;

  constructor(code: FailureCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }

  get definite(): boolean {
    return failures[this.code].definite;
  }
}

/** The operating system's error code, such as `ENOENT`, if the error has one. */
export function systemCode(error: unknown): string | undefined {
  return error instanceof Error && "code" in error && typeof error.code === "string" ? error.code : undefined;
}

/** Handles the rejection of work that is optional or will be repeated. Programmer errors are thrown again. */
export function ignoreOperatingFailure(error: unknown): void {
  if (!(error instanceof OperatingFailure)) throw error;
}
