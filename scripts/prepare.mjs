/**
 * Package managers run this as `prepare`: after installing a checkout's dependencies, before packing, and for a dependency by
 * git URL. It is JavaScript, because `npm ci --omit=dev` installs neither Node 24 nor the bundler. Nothing is built then.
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
if (!process.features.typescript) {
  process.stderr.write(
    `Bazaar cannot be built: Node ${process.versions.node} does not run TypeScript here, and the project's own Node is missing.\n` +
      "Run `npm ci --include=dev --ignore-scripts=false`, which installs it.\n",
  );
  process.exit(1);
}
await import("./build.ts");
