import { asterix } from "./asterix.ts";
import type { Dialect } from "./dialect.ts";
import { flask } from "./flask.ts";
import { pygmy } from "./pygmy.ts";
import { toystore } from "./toystore.ts";

export const dialects = { asterix, toystore, pygmy, flask } as const satisfies Record<string, Dialect>;

export type DialectName = keyof typeof dialects;

/** The name of a built-in dialect, or a dialect from a mapping file. */
export type DialectChoice = DialectName | Dialect;

export function resolveDialect(choice: DialectChoice): Dialect {
  return typeof choice === "string" ? dialects[choice] : choice;
}
