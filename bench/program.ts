/** Runs a benchmark script as a child process, and exchanges IPC messages with it. */
import { fork, type Serializable } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { hasExited } from "../lab/harness/processes.ts";

export interface Program {
  readonly pid: number;
  send(message: Serializable): void;
  /** Resolves to the child's next message. If the child exits first, rejects with the error that it printed. */
  reply(): Promise<unknown>;
  /** Disconnects from the child process, and resolves when it has exited. */
  close(): Promise<void>;
}

/** Forks a script with the arguments `words`. The path `file` is relative to the bench folder. */
export function startProgram(file: string, words: readonly string[] = []): Program {
  const path = fileURLToPath(new URL(file, import.meta.url));
  const child = fork(path, words, { stdio: ["ignore", "ignore", "pipe", "ipc"] });
  let errors = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    errors = (errors + text).slice(-4_000);
  });
  // Wait for "exit", because a child process does not emit "close" after `disconnect`.
  const exited = once(child, "exit");
  const reply = async (): Promise<unknown> => {
    const ended = exited.then(async (): Promise<never> => {
      if (child.stderr?.readableEnded === false) await once(child.stderr, "end");
      const line = errors.split("\n").find((text) => text.includes("Error"));
      throw new Error(line ?? `${file} ended early`);
    });
    const [message] = (await Promise.race([once(child, "message"), ended])) as [unknown];
    return message;
  };
  return {
    pid: child.pid ?? 0,
    send: (message) => void child.send(message),
    reply,
    close: async () => {
      if (!hasExited(child) && child.connected) child.disconnect();
      await exited;
    },
  };
}
