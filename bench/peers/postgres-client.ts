/**
 * A minimal PostgreSQL client (protocol 3.0) for the benchmark: prepared statements, parameters and results as text,
 * and no password. It uses less processor time than a general client, which favours PostgreSQL in the comparison.
 */
import { once } from "node:events";
import { connect, type Socket } from "node:net";

export type Row = readonly (string | null)[];

export interface StatementCall {
  /** The name of a prepared statement. */
  readonly statement: string;
  readonly values: readonly (string | number | null)[];
}

const encodeInt16 = (n: number): Buffer => Buffer.from([n >> 8, n & 255]);
const encodeInt32 = (n: number): Buffer => Buffer.from([n >>> 24, (n >> 16) & 255, (n >> 8) & 255, n & 255]);
const nullTerminator = "\0";

function encodeMessage(type: string, ...parts: readonly (string | Buffer)[]): Buffer {
  const body = Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
  return Buffer.concat([Buffer.from(type), encodeInt32(body.length + 4), body]);
}

const syncMessage = encodeMessage("S");

/** Encodes the Bind and Execute messages directly into one buffer, because every order needs them. */
function encodeStatementCall({ statement, values }: StatementCall): Buffer {
  const texts = values.map((value) => (value === null ? null : String(value)));
  const valuesLength = texts.reduce((sum, text) => sum + 4 + Buffer.byteLength(text ?? ""), 0);
  const bindLength = 4 + 1 + statement.length + 1 + 2 + 2 + valuesLength + 2;
  const buffer = Buffer.alloc(1 + bindLength + 10);
  let at = buffer.write("B", 0, "latin1");
  at = buffer.writeInt32BE(bindLength, at);
  // Write an empty portal name, the statement's name, and an empty list of format codes, which means that all
  // parameters are text.
  at += 1 + buffer.write(statement, at + 1, "latin1") + 1 + 2;
  at = buffer.writeInt16BE(texts.length, at);
  for (const text of texts) {
    const length = buffer.write(text ?? "", at + 4);
    buffer.writeInt32BE(text === null ? -1 : length, at);
    at += 4 + length;
  }
  // Zero result format codes: all result columns are text.
  at += 2;
  at += buffer.write("E", at, "latin1");
  // Write the length of the Execute message. Its body is left as zeros, which mean the unnamed portal and no row limit.
  buffer.writeInt32BE(9, at);
  return buffer;
}

function decodeDataRow(payload: Buffer): Row {
  const row: (string | null)[] = [];
  let at = 2;
  for (let left = payload.readInt16BE(0); left > 0; left--) {
    const length = payload.readInt32BE(at);
    at += 4;
    row.push(length < 0 ? null : payload.toString("utf8", at, at + length));
    at += Math.max(0, length);
  }
  return row;
}

/** One connection to PostgreSQL. It runs one transaction at a time. */
export class PostgresConnection {
  readonly #socket: Socket;
  #receiveBuffer: Buffer = Buffer.alloc(0);
  #rowsByStatement: Row[][] = [];
  #currentRows: Row[] = [];
  #error: Error | undefined;
  #pendingResult: PromiseWithResolvers<readonly Row[][]> = Promise.withResolvers();

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    // Without an error listener, a connection reset would crash the process. The "close" handler reports the failure.
    socket.on("error", () => undefined);
    socket.on("close", () => this.#pendingResult.reject(new Error("PostgreSQL closed the connection")));
    // While no transaction runs, nobody awaits this promise, so its rejection must be handled here.
    this.#pendingResult.promise.catch(() => undefined);
  }

  static async connect(
    port: number,
    statements: Readonly<Record<string, string>>,
  ): Promise<PostgresConnection> {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect");
    const connection = new PostgresConnection(socket);
    // The startup message has the protocol version (3.0), then parameter names and values.
    const startup = Buffer.concat([
      encodeInt32(196_608),
      Buffer.from("user\0postgres\0database\0postgres\0\0"),
    ]);
    await connection.#send(Buffer.concat([encodeInt32(startup.length + 4), startup]));
    const prepare = Object.entries(statements).map(([name, text]) =>
      encodeMessage("P", name, nullTerminator, text, nullTerminator, encodeInt16(0)),
    );
    await connection.#send(Buffer.concat([...prepare, syncMessage]));
    return connection;
  }

  /** Runs the statements in one transaction. Resolves to the rows of each statement. */
  async run(executions: readonly StatementCall[]): Promise<readonly Row[][]> {
    return await this.#send(Buffer.concat([...executions.map(encodeStatementCall), syncMessage]));
  }

  /** Runs SQL statements that have no parameters, and discards their results. */
  async runScript(text: string): Promise<void> {
    await this.#send(encodeMessage("Q", text, nullTerminator));
  }

  async #send(bytes: Buffer): Promise<readonly Row[][]> {
    this.#pendingResult = Promise.withResolvers();
    this.#rowsByStatement = [];
    this.#currentRows = [];
    this.#error = undefined;
    this.#socket.write(bytes);
    return await this.#pendingResult.promise;
  }

  #receive(chunk: Buffer): void {
    this.#receiveBuffer =
      this.#receiveBuffer.length === 0 ? chunk : Buffer.concat([this.#receiveBuffer, chunk]);
    let at = 0;
    while (this.#receiveBuffer.length >= at + 5) {
      const end = at + 1 + this.#receiveBuffer.readInt32BE(at + 1);
      if (this.#receiveBuffer.length < end) break;
      this.#handleMessage(
        String.fromCharCode(this.#receiveBuffer[at] ?? 0),
        this.#receiveBuffer.subarray(at + 5, end),
      );
      at = end;
    }
    this.#receiveBuffer = this.#receiveBuffer.subarray(at);
  }

  #handleMessage(type: string, payload: Buffer): void {
    // Other message types are mere acknowledgements or notices, and are ignored.
    switch (type) {
      case "R":
        if (payload.readInt32BE(0) !== 0)
          this.#error = new Error(
            "PostgreSQL asks for a password, but the benchmark's client cannot send one; use trust authentication in pg_hba.conf",
          );
        break;
      case "D":
        this.#currentRows.push(decodeDataRow(payload));
        break;
      case "C":
        this.#rowsByStatement.push(this.#currentRows);
        this.#currentRows = [];
        break;
      case "E":
        this.#error = new Error(payload.toString().replaceAll(nullTerminator, " "));
        break;
      case "Z":
        if (this.#error === undefined) this.#pendingResult.resolve(this.#rowsByStatement);
        else this.#pendingResult.reject(this.#error);
        break;
      default:
    }
  }

  close(): void {
    this.#socket.end(encodeMessage("X"));
  }
}

/** A fixed number of connections. Transactions wait for a free one, first come, first served. */
export class PostgresPool {
  readonly #allConnections: readonly PostgresConnection[];
  readonly #idleConnections: PostgresConnection[];
  readonly #waitingCallers: ((connection: PostgresConnection) => void)[] = [];

  constructor(connections: readonly PostgresConnection[]) {
    this.#allConnections = connections;
    this.#idleConnections = [...connections];
  }

  async run(executions: readonly StatementCall[]): Promise<readonly Row[][]> {
    const connection =
      this.#idleConnections.pop() ??
      (await new Promise<PostgresConnection>((resolve) => this.#waitingCallers.push(resolve)));
    try {
      return await connection.run(executions);
    } finally {
      const next = this.#waitingCallers.shift();
      if (next === undefined) this.#idleConnections.push(connection);
      else next(connection);
    }
  }

  close(): void {
    for (const connection of this.#allConnections) connection.close();
  }
}
