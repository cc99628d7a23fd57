import type { ChildProcess } from "node:child_process";
import type { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import type { ToProcess } from "../../../protocol/process.ts";

/** The part of Node's `ChildProcess` that the supervisor uses. It emits "message", "error", "exit" and "close". */
export interface Child
  extends Pick<ChildProcess, "pid" | "connected" | "kill">,
    Partial<Pick<ChildProcess, "stdout" | "stderr" | "killed" | "exitCode" | "signalCode">>,
    EventEmitter {
  send(
    message: ToProcess,
    socket: Socket | undefined,
    options: { keepOpen?: boolean },
    sent: (error: Error | null) => void,
  ): void;
}
