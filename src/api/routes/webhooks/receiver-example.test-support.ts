/** Runs the example webhook receiver from docs/build/webhooks.md, exactly as it is written there, in a child process. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";

const webhooksDocUrl = new URL("../../../../docs/build/webhooks.md", import.meta.url);

export interface ReceiverExample {
  /** The receiver's output: the id of each new change. */
  readonly lines: readonly string[];
}

export async function startReceiver(
  t: { after(cleanup: () => Promise<void>): void },
  { port, secret }: { readonly port: number; readonly secret: string },
): Promise<ReceiverExample> {
  const program = /^```js\n(.*?)^```$/ms.exec(readFileSync(webhooksDocUrl, "utf8"))?.[1];
  if (program === undefined)
    throw new Error(
      "docs/build/webhooks.md must contain the example receiver in a js code block, but none was found",
    );
  const child = spawn(
    process.execPath,
    ["--disable-warning=ExperimentalWarning", "--input-type=module", "--eval", program],
    {
      cwd: import.meta.dirname,
      env: { ...process.env, SECRET: secret, PORT: String(port) },
      stdio: ["ignore", "pipe", "inherit"],
    },
  );
  t.after(async () => {
    const ended = once(child, "exit");
    if (child.exitCode === null && child.kill()) await ended;
  });
  const lines: string[] = [];
  createInterface({ input: child.stdout }).on("line", (line) => lines.push(line));
  return { lines };
}
