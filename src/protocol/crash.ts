/** What a process tells its supervisor when it crashes with an error. */

export interface Crash {
  /** The error's message, in one line. The process's log has the stack. */
  readonly error: string;
  /** The index of the log entry that an order replica was applying. */
  readonly entry?: number;
}

const errorCharactersMax = 500;

/**
 * Thrown when applying a log entry throws, which is always a bug. The message names only the kinds of the entry's
 * commands, because their fields may identify customers.
 */
export class EntryError extends Error {
  override readonly name = "EntryError";
  readonly entry: number;

  constructor(entry: number, commands: readonly { readonly kind: string }[], cause: unknown) {
    const kinds = [...new Set(commands.map(({ kind }) => kind))].join(", ");
    super(`entry ${entry} of the log (${kinds}) cannot be applied: ${cause}`, { cause });
    this.entry = entry;
    if (cause instanceof Error) this.stack = `${this.message}\n${cause.stack}`;
  }
}

export function describeCrash(thrown: unknown): Crash {
  const isOfEntry = thrown instanceof EntryError;
  const text = isOfEntry ? thrown.message : String(thrown);
  const error = text.slice(0, errorCharactersMax).replaceAll(/\p{Cc}+/gu, " ");
  return { error, ...(isOfEntry && { entry: thrown.entry }) };
}
