/**
 * The driver that stores the replicated log in PostgreSQL with synchronous replication.
 *
 * A plain SELECT does not wait for any standby, so it can return data that a failover loses:
 * - A deposed primary still answers queries.
 * - A primary can show data that its standbys lack, after a restart or after somebody cancelled a commit that was
 *   waiting for them.
 *
 * So every read that the log relies on includes a small write. That write commits after everything that the statement
 * saw. Once a standby confirms the write, it therefore has all of that data. A deposed primary gets no such
 * confirmation.
 */
import type { LogIndex } from "../../../lib/units.ts";
import { decodeChunk, decodeRecord, encodeChunk, encodeRecord } from "../port/chunk-codec.ts";
import {
  type Chunk,
  type Engine,
  type EngineServers,
  type LogRecord,
  lastIndexOf,
  type Transport,
} from "../port/engine.ts";
import { engineLimits, engineTimes } from "../port/engine-times.ts";
import { PostgresClient } from "./postgres-client.ts";
import {
  type PostgresOptions,
  type PostgresSession,
  standbyNamesSql,
  synchronousCommitSql,
} from "./postgres-session.ts";
import { countPostgresServers, type StandbysRow, standbysSql } from "./postgres-standbys.ts";
import { createTables, type PostgresTables, tableNamesInSchema } from "./postgres-tables.ts";

const insufficientPrivilegeCode = "42501";

/**
 * How often `watch` polls for a change of the log's control record. LISTEN/NOTIFY would avoid polling, but LISTEN fails
 * behind connection poolers, and NOTIFY serializes commits.
 */
const watchPollMs = 25;

/**
 * SQL that makes a reading statement wait for a standby's confirmation. PostgreSQL waits only in transactions that
 * write, so this emits a WAL message. That is the cheapest write: it changes no row and takes no lock.
 */
const standbyConfirmationSql = `${synchronousCommitSql}, pg_catalog.pg_logical_emit_message(true, 'bazaar', '')`;

export class PostgresEngine implements Engine {
  readonly #client: PostgresClient;
  readonly #schema: string;
  readonly #tables: PostgresTables;
  readonly #isStandbyOptional: boolean;
  #hasTables = false;
  /** The sequence number of the newest control record (`LogRecord`) that this replica has read or written. */
  #newestSeenSequence = 0;
  #closed = false;

  /** `schema` is the PostgreSQL schema that contains this market's tables. */
  constructor(options: PostgresOptions, schema: string) {
    this.#client = new PostgresClient(options);
    this.#schema = schema;
    this.#tables = tableNamesInSchema(schema);
    this.#isStandbyOptional = options.isStandbyOptional;
  }

  transport(): Transport | undefined {
    return this.#client.transport;
  }

  isPasswordUnused(): Promise<boolean> {
    return this.#client.isPasswordUnused();
  }

  async servers(): Promise<EngineServers | undefined> {
    if (this.#isStandbyOptional) return undefined;
    // A missing privilege is no fault of the server, so it must not make the client abandon its connections.
    const rows = await this.#client.withSession((session) =>
      session.run<StandbysRow>(standbysSql).catch((error: Error) => {
        if (Reflect.get(Object(error.cause), "code") !== insufficientPrivilegeCode) throw error;
        return error;
      }),
    );
    if (rows instanceof Error) throw rows;
    return rows[0] && countPostgresServers(rows[0]);
  }

  async read(): Promise<LogRecord | undefined> {
    const [found] = await this.#runWithStandbyConfirmation<{ readonly record: string | null }>(
      `SELECT record, ${standbyNamesSql} FROM ${standbyConfirmationSql} LEFT JOIN ${this.#tables.state} ON true`,
    );
    if (typeof found?.record !== "string") return undefined;
    const record = decodeRecord(found.record);
    this.#newestSeenSequence = Math.max(this.#newestSeenSequence, record.sequence);
    return record;
  }

  async write(record: LogRecord, chunk: Chunk | undefined, expected?: LogRecord): Promise<boolean> {
    const { state, chunks } = this.#tables;
    // The UPDATE is a compare-and-swap. A concurrent write with the same sequence number waits for the row lock, and
    // then matches no row.
    const [answer] = await this.#runWithStandbyConfirmation<{ readonly done: boolean }>(
      `WITH replaced AS (
        UPDATE ${state} SET sequence = $1::bigint, record = $2
        WHERE sequence = $1::bigint - 1 AND ($5::text IS NULL OR record = $5) RETURNING sequence
      ), added AS (
        INSERT INTO ${chunks} (last, data) SELECT $3::bigint, $4::bytea FROM replaced WHERE $3::bigint IS NOT NULL
      )
      SELECT EXISTS (SELECT FROM replaced) AS done, ${standbyNamesSql} FROM ${synchronousCommitSql}`,
      [
        record.sequence,
        encodeRecord(record),
        chunk === undefined ? null : lastIndexOf(chunk),
        chunk === undefined ? null : Buffer.from(encodeChunk(chunk)),
        expected === undefined ? null : encodeRecord(expected),
      ],
    );
    if (!answer?.done) return false;
    this.#newestSeenSequence = Math.max(this.#newestSeenSequence, record.sequence);
    return true;
  }

  /**
   * Reads the chunks of log entries after the index `after`. The read waits for a standby's confirmation, which proves
   * that the server is still the primary. A deposed primary could return entries that were since replaced.
   */
  async chunks(after: LogIndex, maxBytes: number): Promise<readonly Chunk[]> {
    const found = await this.#runWithStandbyConfirmation<{ readonly data: Buffer | null }>(
      `SELECT data, ${standbyNamesSql} FROM ${standbyConfirmationSql} LEFT JOIN (
        SELECT last, data, sum(length(data)) OVER (ORDER BY last) - length(data) AS bytes_before
        FROM (SELECT last, data FROM ${this.#tables.chunks} WHERE last > $1 ORDER BY last LIMIT $2) AS next
      ) AS found ON bytes_before < $3 ORDER BY last`,
      [after, engineLimits.chunkEntries, maxBytes],
    );
    return found.flatMap(({ data }) => (data === null ? [] : [decodeChunk(data)]));
  }

  /** Deletes the log chunks up to the index `through`. Autovacuum later reclaims their space. */
  async removeChunks(through: LogIndex): Promise<void> {
    await this.#runWithStandbyConfirmation(
      `WITH removed AS (DELETE FROM ${this.#tables.chunks} WHERE last <= $1) SELECT ${standbyNamesSql} FROM ${synchronousCommitSql}`,
      [through],
    );
  }

  watch(listener: (record: LogRecord) => void, onError: (error: unknown) => void = () => {}): () => void {
    let timer: NodeJS.Timeout | undefined;
    let hasEnded = false;
    const poll = async (): Promise<void> => {
      let pauseMs = watchPollMs;
      try {
        const record = (await this.#hasNewRecord()) ? await this.read() : undefined;
        if (record !== undefined && !hasEnded) listener(record);
      } catch (error) {
        pauseMs = engineTimes.pollMs;
        if (!hasEnded && !this.#closed) onError(error);
      }
      if (!hasEnded && !this.#closed) timer = setTimeout(() => void poll(), pauseMs);
    };
    void poll();
    return () => {
      hasEnded = true;
      clearTimeout(timer);
    };
  }

  async putRecord(key: string, value: string): Promise<void> {
    await this.#runWithStandbyConfirmation(
      `WITH put AS (
        INSERT INTO ${this.#tables.texts} (key, value) VALUES ($1, $2)
        ON CONFLICT (key) DO UPDATE SET value = excluded.value
      ) SELECT ${standbyNamesSql} FROM ${synchronousCommitSql}`,
      [key, value],
    );
  }

  /**
   * Inserts the key and value unless the key exists, and returns whether it did. It waits for a standby's confirmation
   * even if the key existed, because the existing row may be stored only on a deposed primary.
   */
  async addRecord(key: string, value: string): Promise<boolean> {
    const [answer] = await this.#runWithStandbyConfirmation<{ readonly done: boolean }>(
      `WITH added AS (
        INSERT INTO ${this.#tables.texts} (key, value) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING key
      ) SELECT EXISTS (SELECT FROM added) AS done, ${standbyNamesSql} FROM ${standbyConfirmationSql}`,
      [key, value],
    );
    return answer?.done === true;
  }

  async removeRecord(key: string): Promise<void> {
    await this.#runWithStandbyConfirmation(
      `WITH removed AS (DELETE FROM ${this.#tables.texts} WHERE key = $1) SELECT ${standbyNamesSql} FROM ${synchronousCommitSql}`,
      [key],
    );
  }

  async records(prefix: string): Promise<ReadonlyMap<string, string>> {
    const found = await this.#runWithStandbyConfirmation<{
      readonly key: string | null;
      readonly value: string;
    }>(
      `SELECT key, value, ${standbyNamesSql} FROM ${standbyConfirmationSql} LEFT JOIN ${this.#tables.texts} ON starts_with(key, $1)`,
      [prefix],
    );
    return new Map(found.flatMap(({ key, value }) => (key === null ? [] : [[key, value]])));
  }

  close(): Promise<void> {
    this.#closed = true;
    this.#client.close();
    return Promise.resolve();
  }

  /**
   * Whether the log's control record has changed since this replica last saw it. The answer is only a hint, so this
   * read does not wait for a standby's confirmation.
   */
  async #hasNewRecord(): Promise<boolean> {
    const text = `SELECT sequence > $1 AS news FROM ${this.#tables.state}`;
    const [answer] = await this.#withSession((session) =>
      session.run<{ readonly news: boolean }>(text, [this.#newestSeenSequence]),
    );
    return answer?.news === true;
  }

  /**
   * Runs a statement whose commit must be confirmed by a synchronous standby. The statement must return at least one
   * row, with the setting `synchronous_standby_names` in the column `standbys`.
   *
   * The setting is read again after the commit. If it was cleared meanwhile, PostgreSQL has silently stopped waiting
   * for a standby.
   */
  #runWithStandbyConfirmation<Row>(text: string, values: readonly unknown[] = []): Promise<readonly Row[]> {
    return this.#withSession(async (session) => {
      const rows = await session.run<Row>(text, values);
      if (this.#isStandbyOptional) return rows;
      session.requireStandbys(rows[0]);
      session.requireStandbys((await session.run(`SELECT ${standbyNamesSql}`))[0]);
      return rows;
    });
  }

  async #withSession<T>(act: (session: PostgresSession) => Promise<T>): Promise<T> {
    try {
      return await this.#client.withSession(async (session) => {
        if (!this.#hasTables) await createTables(session, this.#schema);
        this.#hasTables = true;
        return await act(session);
      });
    } catch (error) {
      // Check for the tables again next time: a failover can lose tables whose creation no standby confirmed.
      this.#hasTables = false;
      throw error;
    }
  }
}
