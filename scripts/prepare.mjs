/**
 * Package managers run this as `prepare`: after installing a checkout's dependencies, before packing, and for a dependency by
 * git URL. It is JavaScript, because `npm ci --omit=dev` installs neither Node 24 nor the compiler. Nothing is built then.
 */
import { existsSync } from "node:fs";

const command = process.env.npm_command;
const hasCompiler = existsSync(new URL("../node_modules/typescript", import.meta.url));
const isBuilt = existsSync(new URL("../dist", import.meta.url));

// `npx bazaar` in a checkout runs this script too, and should not wait for another build.
if (command === "exec" && isBuilt) process.exit();
// Without the compiler, packing must fail instead of making an empty package.
if (hasCompiler || command === "pack") await import("./build.ts");
