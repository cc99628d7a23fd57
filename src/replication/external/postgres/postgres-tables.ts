/** The tables of one market's log, in a schema of their own. They are created when they are first used. */
import { type PostgresSession, synchronousCommitSql } from "./postgres-session.ts";

export interface PostgresTables {
  /**
   * The one-row table for the log's control record (the leader and the log's extent) and its sequence number. The
   * number is 0 before the first write.
   */
  readonly state: string;
  /**
   * The table of chunks (runs of consecutive log entries). It is keyed by each chunk's last log index, so that one
   * lookup finds the chunk that contains a given entry.
   */
  readonly chunks: string;
  /** The table of key-value pairs that are stored beside the log. */
  readonly texts: string;
}

const quoteIdentifier = (identifier: string): string => `"${identifier.replaceAll('"', '""')}"`;

export function tableNamesInSchema(schema: string): PostgresTables {
  const table = (name: string): string => `${quoteIdentifier(schema)}.${name}`;
  return { state: table("state"), chunks: table("chunks"), texts: table("texts") };
}

/**
 * An arbitrary id for the advisory lock that is held while creating the tables. Replicas start together, and `IF NOT
 * EXISTS` alone fails if two of them create the same table at once.
 */
const tableCreationLockId = 4_122_409_853;

export async function createTables(session: PostgresSession, schema: string): Promise<void> {
  const { state, chunks, texts } = tableNamesInSchema(schema);
  const [found] = await session.run<{ readonly schema: boolean; readonly tables: boolean }>(
    "SELECT to_regnamespace($1) IS NOT NULL AS schema, to_regclass($2) IS NOT NULL AS tables",
    [quoteIdentifier(schema), texts],
  );
  if (found?.tables) return;
  await session.run(`
    SELECT pg_advisory_xact_lock(${tableCreationLockId}) FROM ${synchronousCommitSql};
    ${found?.schema ? "" : `CREATE SCHEMA IF NOT EXISTS ${quoteIdentifier(schema)};`}
    CREATE TABLE IF NOT EXISTS ${state} (id integer PRIMARY KEY CHECK (id = 1), sequence bigint NOT NULL, record text);
    INSERT INTO ${state} (id, sequence) VALUES (1, 0) ON CONFLICT DO NOTHING;
    CREATE TABLE IF NOT EXISTS ${chunks} (last bigint PRIMARY KEY, data bytea NOT NULL);
    CREATE TABLE IF NOT EXISTS ${texts} (key text PRIMARY KEY, value text NOT NULL)`);
}
