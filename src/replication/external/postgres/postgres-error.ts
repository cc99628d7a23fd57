/** Failures of PostgreSQL, with the server's own message and what an operator can do. */
import { connectionProblem } from "../port/connection-problem.ts";

export interface PostgresEndpoint {
  readonly host: string;
  readonly port: number;
}

/** PostgreSQL has refused a statement or did not confirm it. A write may have happened nevertheless. */
export class PostgresError extends Error {
  override readonly name = "PostgresError";

  /** `reason`: continues a sentence that begins with the server. */
  constructor({ host, port }: PostgresEndpoint, reason: string, cause?: unknown) {
    super(`PostgreSQL at ${host}:${port} ${reason}`, { cause });
  }
}

const passwordAdvice = "check the user and the password in the address, or in BAZAAR_LOG_PASSWORD";

/**
 * Advice for known errors. Patterns match the SQLSTATE, because the server's texts are translated, or a text of the
 * package `pg`.
 */
const advice: readonly (readonly [RegExp, string])[] = [
  [/^28P01|client password must be/, passwordAdvice],
  [
    /^28000/,
    "check the user and pg_hba.conf. If the server demands TLS, add sslmode=verify-full or sslmode=require to the address",
  ],
  [/^3D000/, "create the database, or name another one in the address"],
  [
    /^42501/,
    "the user must be allowed to create a schema in the database, or own the one with the market's name",
  ],
  [/^53100/, "free space on the server's disk"],
  [/^53300/, "allow more connections: each order replica uses about four"],
  [/does not support SSL/, "set ssl = on in postgresql.conf, or remove the options for TLS from the address"],
];

/** Describes an error of the package `pg`. The server's detail is left out: it has ids of processes, and stored values. */
export function postgresFailure(endpoint: PostgresEndpoint, error: unknown): PostgresError {
  if (error instanceof PostgresError) return error;
  const { code, hint } = error as { readonly code?: string; readonly hint?: string };
  const words = connectionProblem(error);
  const next = advice.find(([pattern]) => pattern.test(`${code} ${words}`))?.[1] ?? hint;
  return new PostgresError(endpoint, `cannot be used: ${words}${next ? `; ${next}` : ""}`, error);
}
