/**
 * The channel between the supervisor and a front-end, catalog or replica. It is IPC, or plain function calls in a
 * standalone market (inline-child.ts).
 */
import type { SendHandle } from "node:child_process";
import type { ListeningSocket } from "../../../lib/net/listening-socket.ts";
import type { FromProcess, ToProcess } from "../../../protocol/process.ts";

export interface ChannelEvents {
  /** Receives a message from the supervisor. For a `connection` or `port` message, `handle` is the socket. */
  message(message: ToProcess, handle: unknown): void;
  /** Called when this child process receives SIGTERM or SIGHUP. */
  signalled(): void;
}

export interface SupervisorChannel {
  /**
   * Whether this front-end or replica reports the process's memory and CPU metrics. False if it shares its process with
   * another one that reports them.
   */
  readonly reportsProcess: boolean;
  listen(events: ChannelEvents): void;
  send(message: FromProcess, sent?: () => void, socket?: ListeningSocket): void;
  /** Writes an error message synchronously. */
  print(text: string): void;
  /** Ends this front-end, catalog or replica. With a non-zero code it exits the whole process, and does not return. */
  exit(code: number): void;
}

/**
 * The channel over Node's IPC. The process exits when the channel closes, because without its supervisor nothing would
 * restart or stop it.
 */
export const ipcChannel: SupervisorChannel = {
  reportsProcess: true,
  listen(events) {
    // Do not exit on signals. The supervisor also receives Ctrl-C and a service manager's signals, and stops the
    // processes in the right order.
    process.on("SIGINT", () => undefined);
    for (const signal of ["SIGTERM", "SIGHUP"] as const) process.on(signal, () => events.signalled());
    process.on("disconnect", () => process.exit(1));
    process.on("message", (message, handle) => events.message(message as ToProcess, handle));
    // The channel may have closed before the listener was added.
    if (!process.connected) process.exit(1);
  },
  send(message, sent, socket) {
    // A message for a closing channel can be dropped, because the "disconnect" handler then exits the process.
    if (process.connected) process.send?.(message, socket as SendHandle, undefined, () => sent?.());
  },
  // This needs no flush before an exit, because Node writes to a pipe synchronously.
  print: (text) => void process.stderr.write(`${text}\n`),
  exit: (code) => process.exit(code),
};
