/** Exit codes, and failures that end a command with one of them. */

export const exitCodes = { ok: 0, failure: 1, usage: 2, verification: 3, unreachable: 4 } as const;

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** A failure that is printed as a message, without a stack trace. */
export class CommandFailure extends Error {
  override readonly name = "CommandFailure";
  readonly exitCode: ExitCode;
  /** Advice on how to fix the failure, one sentence per line. */
  readonly advice: readonly string[];

  constructor(exitCode: ExitCode, message: string, advice: readonly string[] = []) {
    super(message);
    this.exitCode = exitCode;
    this.advice = advice;
  }
}

export function commandFailure(message: string, ...advice: string[]): CommandFailure {
  return new CommandFailure(exitCodes.failure, message, advice);
}

export function usageFailure(message: string, ...advice: string[]): CommandFailure {
  return new CommandFailure(exitCodes.usage, message, advice);
}
