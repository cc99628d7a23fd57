#!/usr/bin/env node
/**
 * The entry point of the command `bazaar`. It is plain JavaScript that uses only Node's own modules, so that an old
 * version of Node can load it, and reach the version check.
 */
import "./require-node.mjs";
import { existsSync } from "node:fs";
// On an old Node, importing a name that it lacks would fail before the version check.
import * as nodeModule from "node:module";

/** A checkout runs the TypeScript sources; an installed package runs the compiled JavaScript, even if Yarn 1 has kept the sources. */
const isCheckout =
  !import.meta.url.includes("/node_modules/") && existsSync(new URL("../src/cli/main.ts", import.meta.url));

if (process.pid === 1 && import.meta.main) {
  // Linux drops each signal that a container's first process does not handle, and a handler cannot end a Node that
  // is blocked in a system call. So this process only passes signals on, and the command runs as its child.
  const { runChild } = await import("./run-child.mjs");
  const words = [...process.execArgv, ...process.argv.slice(1)];
  process.exit(await runChild(process.execPath, words));
}
const { applyMemorySettings } = await import("./memory-settings.mjs");
applyMemorySettings(import.meta.main);

const compiled = new URL("../dist/src/cli/main.js", import.meta.url);
if (!isCheckout && !existsSync(compiled)) {
  process.stderr.write(
    "bazaar was installed without being built. From a git URL, the package manager builds it with a script, but scripts are disabled (ignore-scripts).\n" +
      "Remove it with `npm uninstall bazaar`, then install it with `--ignore-scripts=false`, or from a tarball made by `npm pack`.\n",
  );
  process.exit(2);
}

const { compileCacheDirectory } = await import("./cache-directory.mjs");
const cache = compileCacheDirectory();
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
