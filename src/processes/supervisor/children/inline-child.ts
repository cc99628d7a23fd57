/**
 * Runs a replica, catalog or front-end inside the supervisor's own process, for a standalone market. That component
 * exchanges the same messages with the supervisor as a child process would. If it crashes, the whole process exits,
 * because its timers, threads and locks could not be cleaned up otherwise.
 */
import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import type { FromProcess, ToProcess } from "../../../protocol/process.ts";
import { forgetCrash, readRepeatedCrash, recordCrash } from "../data-directory/crash-file.ts";
import type { Child } from "./child.ts";
import { type StartRole, SupervisedProcessHost } from "./process-host.ts";
import type { ProcessPlan } from "./supervised-process.ts";
import type { ChannelEvents } from "./supervisor-channel.ts";

/**
 * Copies a message through JSON, as IPC does: sender and receiver share no objects, and undefined fields are dropped.
 */
const cloneMessage = <Message>(message: Message): Message => JSON.parse(JSON.stringify(message));

export class InlineChild extends EventEmitter implements Child {
  readonly pid = process.pid;
  connected = true;
  readonly #directory: string;
  #role: ChannelEvents | undefined;

  /** `directory` is the market's data directory, in which crashes are recorded. */
  constructor(start: StartRole, { name, role, log }: ProcessPlan, directory: string) {
    super();
    this.#directory = directory;
    new SupervisedProcessHost(start, {
      reportsProcess: role === "order",
      listen: (events) => {
        this.#role = events;
      },
      send: (message, sent) => {
        this.#receive(message);
        sent?.();
      },
      print: (text) => {
        process.stderr.write(`${name}: ${text}\n`);
        log.logBeforeExit(text);
      },
      exit: (code) => (code === 0 ? this.#end(0, null) : process.exit(code)),
    });
    const crash = role === "order" ? readRepeatedCrash(directory) : undefined;
    if (crash !== undefined) this.send({ kind: "repeated-crash", crash });
  }

  send(message: ToProcess, socket?: Socket): void {
    const copy = cloneMessage(message);
    setImmediate(() => {
      // Sockets that arrive over real IPC are already flowing, so resume this paused socket to match.
      if (this.connected) this.#role?.message(copy, socket?.resume());
    });
  }

  /**
   * On SIGKILL, reports that this child has exited, although its code keeps running inside the supervisor's process.
   * That is safe: the supervisor kills a child only while the market is stopping, so the whole process exits soon.
   */
  kill(signal?: NodeJS.Signals | number): boolean {
    if (signal === "SIGKILL") this.#end(null, signal);
    return true;
  }

  #receive(message: FromProcess): void {
    if (message.kind === "crashed") recordCrash(this.#directory, message.crash);
    // When the replica reports that it cannot continue, delete the crash record. The next start may run a version with
    // a fix, so it should retry the log entry that caused the crash.
    if (message.kind === "failed") forgetCrash(this.#directory);
    this.emit("message", cloneMessage(message));
  }

  #end(code: number | null, signal: NodeJS.Signals | null): void {
    if (!this.connected) return;
    this.connected = false;
    setImmediate(() => {
      this.emit("exit", code, signal);
      this.emit("close");
    });
  }
}
