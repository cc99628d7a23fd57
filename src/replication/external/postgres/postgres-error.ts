/** Errors from PostgreSQL, with the server's own message and advice for the operator. */
import { connectionProblem } from "../port/connection-problem.ts";

export interface PostgresEndpoint {
  readonly host: string;
  readonly port: number;
}

/** Thrown when PostgreSQL refuses a statement or does not confirm it. A write may still have taken effect. */
export class PostgresError extends Error {
  override readonly name = "PostgresError";

  /** `reason` completes the sentence "PostgreSQL at HOST:PORT …". */
  constructor({ host, port }: PostgresEndpoint, reason: string, cause?: unknown) {
    super(`PostgreSQL at ${host}:${port} ${reason}`, { cause });
  }
}

const passwordAdvice = "check the user and the password in the address, or in BAZAAR_LOG_PASSWORD";

/**
 * Advice for known errors. A pattern matches either an SQLSTATE code (because the server's texts may be translated) or
 * a message of the `pg` package.
 */
const adviceByErrorPattern: readonly (readonly [RegExp, string])[] = [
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
  [
    /does not support SSL/,
    "set ssl = on in postgresql.conf, or remove the options for TLS from the address and unset PGSSLMODE",
  ],
];

/**
 * Converts an error of the `pg` package to a `PostgresError` with advice. The server's DETAIL text is left out, because
 * it contains process ids and stored values.
 */
export function toPostgresError(endpoint: PostgresEndpoint, error: unknown): PostgresError {
  if (error instanceof PostgresError) return error;
  const { code, hint } = error as { readonly code?: string; readonly hint?: string };
  const words = connectionProblem(error);
  const next = adviceByErrorPattern.find(([pattern]) => pattern.test(`${code} ${words}`))?.[1] ?? hint;
  return new PostgresError(endpoint, `cannot be used: ${words}${next ? `; ${next}` : ""}`, error);
}
