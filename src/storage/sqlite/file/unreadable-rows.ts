import { StoreDamage } from "./damage.ts";

/** Returns the failure for a database file with a row that cannot be decoded, whichever thread has tried it. */
export const unreadableRowsFailure = (file: string, cause: unknown): StoreDamage =>
  new StoreDamage(`${file} is damaged: its rows cannot be read (${String(cause)})`, cause);
