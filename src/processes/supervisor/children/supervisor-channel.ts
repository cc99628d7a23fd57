/** How a role reaches its supervisor: by IPC, or in a standalone market by calls (inline-child.ts). */
import type { FromProcess, ToProcess } from "../../../protocol/process.ts";

export interface ChannelEvents {
  /** Receives a message from the supervisor. For a `connection` message, `handle` is the socket. */
  message(message: ToProcess, handle: unknown): void;
  /** The role's own process has received SIGTERM or SIGHUP. */
  signalled(): void;
}

export interface SupervisorChannel {
  /** False if another role in the same process reports its memory and processor time. */
  readonly reportsProcess: boolean;
  listen(events: ChannelEvents): void;
  send(message: FromProcess, sent?: () => void): void;
  /** Writes an error message synchronously. */
  print(text: string): void;
  /** Ends the role. With any code but 0 it ends the process, and does not return. */
  exit(code: number): void;
}

/** The process exits when the channel closes, because without its supervisor nothing would restart or stop it. */
export const ipcChannel: SupervisorChannel = {
  reportsProcess: true,
  listen(events) {
    // The supervisor handles Ctrl-C, and signals that a service manager sends to all processes: it stops them in the
    // right order.
    process.on("SIGINT", () => undefined);
    for (const signal of ["SIGTERM", "SIGHUP"] as const) process.on(signal, () => events.signalled());
    process.on("disconnect", () => process.exit(1));
    process.on("message", (message, handle) => events.message(message as ToProcess, handle));
    // The channel may have closed before the listener was added.
    if (!process.connected) process.exit(1);
  },
  send(message, sent) {
    // If the channel is closing, "disconnect" ends the process.
    if (process.connected) process.send?.(message, undefined, undefined, () => sent?.());
  },
  // Writes to a pipe are synchronous.
  print: (text) => void process.stderr.write(`${text}\n`),
  exit: (code) => process.exit(code),
};
