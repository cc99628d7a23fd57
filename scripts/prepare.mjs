/**
 * Package managers run this as `prepare`: after installing a checkout's dependencies, before packing, and for a dependency by
 * git URL. It is JavaScript, so that an old Node gets a clear refusal. After `npm ci --omit=dev`, nothing is built.
 */
import { existsSync } from "node:fs";

const command = process.env.npm_command;
// The compiler does not tell: it is installed even with `--omit=dev`, as an optional peer of a dependency.
const hasBuildTools = existsSync(new URL("../node_modules/esbuild", import.meta.url));
const isBuilt = existsSync(new URL("../dist", import.meta.url));

// `npx bazaar` in a checkout runs this script too, and should not wait for another build.
if (command === "exec" && isBuilt) process.exit();
// Without the tools, packing must fail instead of making an empty package.
if (!hasBuildTools && command !== "pack") process.exit();
await import("../bin/require-node.mjs");
await import("./build.ts");
