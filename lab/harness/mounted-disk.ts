/** Cleans up file systems that tests have mounted. Mounting and unmounting need root. */
import { spawn } from "node:child_process";
import { once } from "node:events";

/**
 * Returns a function that unmounts and removes `path`, even while files in it are open. If the function is never
 * called, the same happens when this process ends. `before` is a shell command that runs first, with the path as `$0`.
 */
export function unmountAtEnd(path: string, before = ":"): () => Promise<void> {
  // The shell is detached, so that a signal to this process group does not reach it.
  const guard = spawn("sh", ["-c", `cat > /dev/null; ${before}; umount --lazy "$0"; rmdir "$0"`, path], {
    detached: true,
    stdio: ["pipe", "ignore", "inherit"],
  });
  return async () => {
    if (guard.exitCode !== null) return;
    const ended = once(guard, "exit");
    guard.stdin.end();
    await ended;
  };
}
