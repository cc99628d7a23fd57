/**
 * Starts the console's process on demand. The supervisor listens, starts the process at the first connection, and
 * passes every connection on. So `up` starts as fast as without a console, and an unwatched market needs no extra
 * process. The process exits by itself when it was not used for a while.
 */

import { type ChildProcess, spawn } from "node:child_process";
import { createServer, type Server, type Socket } from "node:net";
import { listen, portOf } from "../../lib/net/server-socket.ts";

/** Sent by the console process when it can serve connections. */
export const readyMessage = "serves";
/** Sent to the console process together with a socket. */
export const connectionMessage = "connection";

/** How to start the console process. */
export interface ConsoleProgram {
  readonly command: readonly string[];
  /** Variables to add to the environment of this process. */
  readonly environment: Readonly<Record<string, string>>;
}

const host = "127.0.0.1";
const waitingConnectionsMax = 64;

export class ConsolePort {
  readonly #server: Server;
  readonly #program: ConsoleProgram;
  #child: ChildProcess | undefined;
  #isReady = false;
  #waiting: Socket[] = [];

  private constructor(server: Server, program: ConsoleProgram) {
    this.#server = server;
    this.#program = program;
    server.on("connection", (socket) => this.#accept(socket));
  }

  /** Listens on `port` or, if that is taken, on any free one. */
  static async open(port: number, program: ConsoleProgram): Promise<ConsolePort> {
    const server = createServer({ pauseOnConnect: true });
    await listen(server, { host, port })
      .catch(() => listen(server, { host, port: 0 }))
      .catch(() => {
        throw new Error(`No port of ${host} is free.`);
      });
    return new ConsolePort(server, program);
  }

  /** The console's URL, with a trailing slash. */
  get url(): string {
    return `http://${host}:${portOf(this.#server)}/`;
  }

  #accept(socket: Socket): void {
    // The browser may disconnect while the connection waits.
    socket.on("error", () => undefined);
    if (this.#waiting.length >= waitingConnectionsMax) {
      socket.destroy();
      return;
    }
    this.#waiting.push(socket);
    if (this.#child === undefined) this.#start();
    else if (this.#isReady) this.#handOverConnections();
  }

  #start(): void {
    const { command, environment } = this.#program;
    const [program = "", ...words] = command;
    // The child runs in its own session, so Ctrl-C reaches only the supervisor. It exits when its IPC channel closes.
    const child = spawn(program, words, {
      stdio: ["ignore", "ignore", "inherit", "ipc"],
      env: { ...process.env, ...environment },
      detached: true,
    });
    this.#child = child;
    child.on("message", (message) => {
      if (message !== readyMessage) return;
      this.#isReady = true;
      this.#handOverConnections();
    });
    const ended = (): void => {
      if (this.#child !== child) return;
      this.#child = undefined;
      this.#isReady = false;
      for (const socket of this.#waiting.splice(0)) socket.destroy();
    };
    child.once("exit", ended);
    child.once("error", ended);
  }

  #handOverConnections(): void {
    for (const socket of this.#waiting.splice(0)) {
      this.#child?.send(connectionMessage, socket, (error) => {
        if (error !== null) socket.destroy();
      });
    }
  }
}
