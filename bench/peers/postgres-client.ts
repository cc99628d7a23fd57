/**
 * A minimal PostgreSQL client (protocol 3.0) for the benchmark: prepared statements, parameters and results as text,
 * and no password. It uses less processor time than a general client, which favours PostgreSQL in the comparison.
 */
import { once } from "node:events";
import { connect, type Socket } from "node:net";

export type Row = readonly (string | null)[];

export interface Execution {
  /** The name of a prepared statement. */
  readonly statement: string;
  readonly values: readonly (string | number | null)[];
}

const int16 = (n: number): Buffer => Buffer.from([n >> 8, n & 255]);
const int32 = (n: number): Buffer => Buffer.from([n >>> 24, (n >> 16) & 255, (n >> 8) & 255, n & 255]);
const zero = "\0";

function encodeMessage(type: string, ...parts: readonly (string | Buffer)[]): Buffer {
  const body = Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body]);
}

const sync = encodeMessage("S");

/** Encodes the Bind and Execute messages directly into one buffer, because every order needs them. */
function encodeExecution({ statement, values }: Execution): Buffer {
  const texts = values.map((value) => (value === null ? null : String(value)));
  const valuesLength = texts.reduce((sum, text) => sum + 4 + Buffer.byteLength(text ?? ""), 0);
  const bindLength = 4 + 1 + statement.length + 1 + 2 + 2 + valuesLength + 2;
  const buffer = Buffer.alloc(1 + bindLength + 10);
  let at = buffer.write("B", 0, "latin1");
  at = buffer.writeInt32BE(bindLength, at);
  // Write an empty portal name, the statement's name, and zero format codes, which means that all parameters are text.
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
  // Execute's body stays zeroed, which means the unnamed portal and no row limit.
  buffer.writeInt32BE(9, at);
  return buffer;
}

function rowOf(payload: Buffer): Row {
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
  #received: Buffer = Buffer.alloc(0);
  #results: Row[][] = [];
  #rows: Row[] = [];
  #error: Error | undefined;
  #done: PromiseWithResolvers<readonly Row[][]> = Promise.withResolvers();

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    // Without an error listener, a connection reset would crash the process. The "close" handler reports the failure.
    socket.on("error", () => undefined);
    socket.on("close", () => this.#done.reject(new Error("PostgreSQL closed the connection")));
    // While no transaction runs, nobody awaits this promise, so its rejection must be handled here.
    this.#done.promise.catch(() => undefined);
  }

  static async connect(
    port: number,
    statements: Readonly<Record<string, string>>,
  ): Promise<PostgresConnection> {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect");
    const connection = new PostgresConnection(socket);
    // The startup message has the protocol version (3.0), then parameter names and values.
    const startup = Buffer.concat([int32(196_608), Buffer.from("user\0postgres\0database\0postgres\0\0")]);
    await connection.#send(Buffer.concat([int32(startup.length + 4), startup]));
    const prepare = Object.entries(statements).map(([name, text]) =>
      encodeMessage("P", name, zero, text, zero, int16(0)),
    );
    await connection.#send(Buffer.concat([...prepare, sync]));
    return connection;
  }

  /** Runs the statements in one transaction. Resolves to the rows of each statement. */
  async run(executions: readonly Execution[]): Promise<readonly Row[][]> {
    return await this.#send(Buffer.concat([...executions.map(encodeExecution), sync]));
  }

  /** Runs SQL statements that have no parameters, and discards their results. */
  async script(text: string): Promise<void> {
    await this.#send(encodeMessage("Q", text, zero));
  }

  async #send(bytes: Buffer): Promise<readonly Row[][]> {
    this.#done = Promise.withResolvers();
    this.#results = [];
    this.#rows = [];
    this.#error = undefined;
    this.#socket.write(bytes);
    return await this.#done.promise;
  }

  #receive(chunk: Buffer): void {
    this.#received = this.#received.length === 0 ? chunk : Buffer.concat([this.#received, chunk]);
    let at = 0;
    while (this.#received.length >= at + 5) {
      const end = at + 1 + this.#received.readInt32BE(at + 1);
      if (this.#received.length < end) break;
      this.#handle(String.fromCharCode(this.#received[at] ?? 0), this.#received.subarray(at + 5, end));
      at = end;
    }
    this.#received = this.#received.subarray(at);
  }

  #handle(type: string, payload: Buffer): void {
    // Other message types are mere acknowledgements or notices, and are ignored.
    switch (type) {
      case "R":
        if (payload.readInt32BE(0) !== 0) this.#error = new Error("PostgreSQL asks for a password");
        break;
      case "D":
        this.#rows.push(rowOf(payload));
        break;
      case "C":
        this.#results.push(this.#rows);
        this.#rows = [];
        break;
      case "E":
        this.#error = new Error(payload.toString().replaceAll(zero, " "));
        break;
      case "Z":
        if (this.#error === undefined) this.#done.resolve(this.#results);
        else this.#done.reject(this.#error);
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
  readonly #all: readonly PostgresConnection[];
  readonly #idle: PostgresConnection[];
  readonly #waiting: ((connection: PostgresConnection) => void)[] = [];

  constructor(connections: readonly PostgresConnection[]) {
    this.#all = connections;
    this.#idle = [...connections];
  }

  async run(executions: readonly Execution[]): Promise<readonly Row[][]> {
    const connection =
      this.#idle.pop() ?? (await new Promise<PostgresConnection>((resolve) => this.#waiting.push(resolve)));
    try {
      return await connection.run(executions);
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#idle.push(connection);
      else next(connection);
    }
  }

  close(): void {
    for (const connection of this.#all) connection.close();
  }
}
