/**
 * Runs the test files given as arguments one after another in this process, each as a suite named after its path. Most
 * files spend longer loading and compiling modules than running tests, and sharing a process pays that cost only once.
 */
import "./seed-properties.ts";
import { flushCompileCache } from "node:module";
import { suite, test } from "node:test";
import { pathToFileURL } from "node:url";
import { byDepth } from "../src/lib/depth.test-support.ts";
import { reuseStoreThreads } from "./reuse-store-threads.ts";

if (byDepth(true, true, false)) reuseStoreThreads();

// Keep the process alive, because a test may wait for an unref'd timer. Node's test runner does so only for the first
// file.
const keepAlive = setInterval(() => {}, 60_000);
for (const file of process.argv.splice(2)) {
  suite(file, () => import(pathToFileURL(file).href));
  // Wait for this file's suite before loading the next file. A suite cannot be awaited, so await an empty test after
  // it.
  await test("marks the end of the previous test file, so that the next one is loaded afterwards", () => {});
  // Node writes the cache only at exit, so each of the first processes would strip and compile all modules itself.
  flushCompileCache();
}
clearInterval(keepAlive);
