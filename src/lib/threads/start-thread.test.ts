import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { preloadThreadSources, startThread } from "./start-thread.ts";

test("a restarted worker thread runs the code that was read at its first start, even if the files have changed", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-thread-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const write = (name: string, text: string): void => writeFileSync(join(directory, name), text);
  write("package.json", '{"type":"module"}');
  write(
    "entry.ts",
    `import { parentPort, workerData } from "node:worker_threads";
     import type { Nothing } from "./nowhere.ts";
     import {
       answer,
     } from "./part.ts";
     const data: Nothing = workerData.data;
     parentPort?.postMessage([data, answer]);`,
  );
  write("part.ts", `import { deeper } from "./deeper.ts"; export const answer: number = deeper + 1;`);
  write("deeper.ts", "export const deeper: number = 41;");
  const said = async (): Promise<unknown> => {
    const thread = startThread(pathToFileURL(join(directory, "entry.ts")), "data", {});
    const [message] = (await once(thread, "message")) as [unknown];
    await thread.terminate();
    return message;
  };
  assert.deepEqual(await said(), ["data", 42]);
  write("deeper.ts", "this is no TypeScript at all");
  assert.deepEqual(await said(), ["data", 42]);
});

test("a preloaded thread starts even after its source files were deleted", async () => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-thread-"));
  const entry = pathToFileURL(join(directory, "entry.js"));
  writeFileSync(entry, `import "./part.js";`);
  writeFileSync(
    join(directory, "part.js"),
    `import { parentPort } from "node:worker_threads"; parentPort.postMessage("started");`,
  );
  preloadThreadSources(entry);
  rmSync(directory, { recursive: true });
  const thread = startThread(entry, undefined, {});
  assert.deepEqual(await once(thread, "message"), ["started"]);
  await thread.terminate();
});

test("the main thread's limit on its young generation does not override that of a thread", (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-thread-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const entry = pathToFileURL(join(directory, "entry.js"));
  writeFileSync(
    entry,
    `import v8 from "node:v8"; console.log(String(v8.getHeapStatistics().heap_size_limit / 2 ** 20));`,
  );
  const code = `import("${import.meta.resolve("./start-thread.ts")}").then(({ startThread }) =>
    startThread(new URL("${entry}"), 0, { maxYoungGenerationSizeMb: 12, maxOldGenerationSizeMb: 100 }));`;
  assert.equal(
    execFileSync(process.execPath, ["--max-semi-space-size=16", "--eval", code], { encoding: "utf8" }),
    "112\n",
  );
});

test("`stripTypes` caches its output on disk, and regenerates a cached file that is damaged", (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-javascript-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const module = JSON.stringify(new URL("./strip-types.ts", import.meta.url));
  const code = `
    const { stripTypes } = await import(${module});
    console.log(stripTypes("const answer: number = 42;"));`;
  const made = (): string => {
    const environment = { ...process.env, NODE_COMPILE_CACHE: directory };
    const words = ["--disable-warning=ExperimentalWarning", "--input-type=module", "--eval", code];
    return execFileSync(process.execPath, words, { env: environment, encoding: "utf8" });
  };
  const kept = (): string[] => globSync("**/*.js", { cwd: directory }).map((name) => join(directory, name));
  const expected = "const answer         = 42;\n";
  assert.equal(made(), expected);
  const [file = ""] = kept();
  assert.equal(kept().length, 1);
  const whole = readFileSync(file, "utf8");
  writeFileSync(file, whole.replace("42", "43"));
  assert.equal(made(), expected);
  assert.equal(readFileSync(file, "utf8"), whole);
});
