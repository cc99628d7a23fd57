#!/usr/bin/env node
/**
 * The entry point of the command `bazaar`. It is plain JavaScript that uses only Node's own modules, so that an old
 * version of Node can run the version check below, and hand over to a newer Node or print a useful message.
 */
import { existsSync } from "node:fs";
import * as nodeModule from "node:module";

const needed = { major: 24, minor: 9 };
/** @param {string} version */
function isNewEnough(version) {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return major > needed.major || (major === needed.major && minor >= needed.minor);
}
/** A checkout runs the TypeScript sources; an installed package runs the compiled JavaScript, even if Yarn 1 has kept the sources. */
const isCheckout =
  !import.meta.url.includes("/node_modules/") && existsSync(new URL("../src/cli/main.ts", import.meta.url));

if (!isNewEnough(process.versions.node)) {
  const { handOver } = await import("./hand-over.mjs");
  const problem = `bazaar needs Node ${needed.major}.${needed.minor} or newer; this is ${process.versions.node} (${process.execPath}).`;
  await handOver({ problem, isCheckout, isNewEnough });
}
if (process.pid === 1 && import.meta.main) {
  // Linux drops each signal that a container's first process does not handle, and a handler cannot end a Node that
  // is blocked in a system call. So this process only passes signals on, and the command runs as its child.
  const { runChild } = await import("./run-child.mjs");
  const words = [...process.execArgv, ...process.argv.slice(1)];
  const ended = await runChild(process.execPath, words, { stdio: "inherit" });
  process.exit(ended?.code ?? 1);
}
const { applyMemorySettings } = await import("./memory-settings.mjs");
applyMemorySettings(import.meta.main);

if (process.env.BAZAAR_LAUNCHER_PID === `${process.ppid}`) {
  // The launcher cannot pass on SIGKILL.
  const { stopWithParent } = await import("./run-child.mjs");
  stopWithParent(Number(process.env.BAZAAR_LAUNCHER_PID));
}
delete process.env.BAZAAR_LAUNCHER_PID;

const compiled = new URL("../dist/src/cli/main.js", import.meta.url);
if (!isCheckout && !existsSync(compiled)) {
  process.stderr.write(
    "bazaar was installed without being built. From a git URL, the package manager builds it with a script, but scripts are disabled (ignore-scripts).\n" +
      "Remove it with `npm uninstall bazaar`, then install it with `--ignore-scripts=false`, or from a tarball made by `npm pack`.\n",
  );
  process.exit(2);
}

const { cacheDirectory } = await import("./cache-directory.mjs");
const cache = cacheDirectory("compiled");
if (cache !== undefined) nodeModule.enableCompileCache(cache);

const { bundleOf } = await import("./bundles.mjs");
const words = process.argv.slice(2);
// The supervisor runs `process --role ROLE --log ENGINE ...` for each process of a market.
const [subcommand, , role = "", , engine] = words;
const program = subcommand === "process" && engine !== "course" ? bundleOf(role, isCheckout) : undefined;
if (program !== undefined && process.send !== undefined) {
  await import(program);
} else {
  const bundled = bundleOf("main", isCheckout);
  const { main } = await import(bundled ?? (isCheckout ? "../src/cli/main.ts" : compiled.href));
  await main(words);
}
