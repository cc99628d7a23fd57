/**
 * Runs the test files in its arguments one after another, each as a suite that is named by its path. Most files spend more
 * time on loading and compiling modules than on their tests, and in one process they do that once.
 */
import "./seed-properties.ts";
import { suite, test } from "node:test";
import { pathToFileURL } from "node:url";
import { byDepth } from "../src/lib/depth.test-support.ts";
import { reuseStoreThreads } from "./reuse-store-threads.ts";

if (byDepth(true, true, false)) reuseStoreThreads();

// A test may wait for a timer that does not keep the process alive. Node allows for that only in the first file.
const keepAlive = setInterval(() => {}, 60_000);
for (const file of process.argv.splice(2)) {
  suite(file, () => import(pathToFileURL(file).href));
  // A suite cannot be awaited, but the test after it can. The next file must not be loaded earlier.
  await test("end of file", () => {});
}
clearInterval(keepAlive);
