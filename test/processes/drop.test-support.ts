/** Runs the programs of examples/drop for tests. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { collectOutput, hasExited, type Output } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";

export interface Program {
  readonly child: ChildProcess;
  readonly output: Output;
  /**
   * Waits until the program's standard output matches `pattern`, and returns the match. Rejects if the program exits
   * first.
   */
  says(pattern: RegExp): Promise<RegExpExecArray>;
  stop(signal: NodeJS.Signals): Promise<void>;
}

const outputTimeoutMs = 120_000;
const root = new URL("../../", import.meta.url);

/**
 * A module hook that resolves `bazaar` and `bazaar/stripe` to the sources, because `dist/` may be stale since the last `npm ci`.
 */
const sourceResolverHook = `
import { registerHooks } from "node:module";
const sources = ${JSON.stringify({ bazaar: new URL("src/client/index.ts", root), "bazaar/stripe": new URL("src/client/stripe.ts", root) })};
registerHooks({ resolve: (name, context, next) => next(sources[name] ?? name, context) });`;

/** Starts one of the example's programs as a child process. `file` is relative to examples/drop. */
export function startDropProgram(file: string, words: readonly string[], variables: object = {}): Program {
  const path = fileURLToPath(new URL(`examples/drop/${file}`, root));
  const hook = `--import=data:text/javascript,${encodeURIComponent(sourceResolverHook)}`;
  const child = spawn(process.execPath, [hook, path, ...words], {
    env: { ...process.env, ...variables },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const output = collectOutput(child);
  const closed = once(child, "close");
  return {
    child,
    output,
    says: (pattern) =>
      eventually(
        `${file} to say ${pattern}`,
        () => {
          if (hasExited(child)) throw new Error(`${file} has exited:\n${output.stdout}${output.stderr}`);
          return pattern.exec(output.stdout) ?? undefined;
        },
        outputTimeoutMs,
      ),
    async stop(signal) {
      child.kill(signal);
      await closed;
    },
  };
}
