/**
 * Starts the console's process on demand. The supervisor listens on the console's port, starts the process at the first
 * connection, and hands every connection to it. So the console does not slow down `up`, and needs no process until
 * somebody opens it. The console process exits by itself after it has been idle for a while.
 */

import { type ChildProcess, spawn } from "node:child_process";
import { createServer, type Server, type Socket } from "node:net";
import { listen, portOf } from "../../lib/net/server-socket.ts";

/** Sent by the console process when it can serve connections. */
export const readyMessage = "serves";
/** The IPC message with which the supervisor hands an accepted socket to the console process. */
export const connectionMessage = "connection";

/** How to start the console process. */
export interface ConsoleProgram {
  readonly command: readonly string[];
  /** Environment variables for the console process, in addition to those that it inherits. */
  readonly environment: Readonly<Record<string, string>>;
}

const loopbackAddress = "127.0.0.1";
const waitingConnectionsMax = 64;

export class ConsolePort {
  readonly #server: Server;
  readonly #program: ConsoleProgram;
  #child: ChildProcess | undefined;
  #isReady = false;
  #waitingSockets: Socket[] = [];

  private constructor(server: Server, program: ConsoleProgram) {
    this.#server = server;
    this.#program = program;
    server.on("connection", (socket) => this.#accept(socket));
  }

  /** Listens on `port`, or on any free port if `port` is in use. */
  static async open(port: number, program: ConsoleProgram): Promise<ConsolePort> {
    const server = createServer({ pauseOnConnect: true });
    await listen(server, { host: loopbackAddress, port })
      .catch(() => listen(server, { host: loopbackAddress, port: 0 }))
      .catch(() => {
        throw new Error(`No port of ${loopbackAddress} is free.`);
      });
    return new ConsolePort(server, program);
  }

  /** The console's URL, with a trailing slash. */
  get url(): string {
    return `http://${loopbackAddress}:${portOf(this.#server)}/`;
  }

  #accept(socket: Socket): void {
    // The browser may disconnect while the connection waits.
    socket.on("error", () => undefined);
    if (this.#waitingSockets.length >= waitingConnectionsMax) {
      socket.destroy();
      return;
    }
    this.#waitingSockets.push(socket);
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
      for (const socket of this.#waitingSockets.splice(0)) socket.destroy();
    };
    child.once("exit", ended);
    child.once("error", ended);
  }

  #handOverConnections(): void {
    for (const socket of this.#waitingSockets.splice(0)) {
      this.#child?.send(connectionMessage, socket, (error) => {
        if (error !== null) socket.destroy();
      });
    }
  }
}
