/** build.ts [FILE] [--mutant NAME]: builds the playground into one HTML file, optionally with a deliberate bug in Bazaar. */
import { hash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import manifest from "../../package.json" with { type: "json" };
import { root } from "../check.ts";
import { buildPageHtml, consoleStyle, sharedStyle } from "../pages.ts";
import { bundleSimulation } from "./simulation-bundle.ts";

export async function buildPlayground(file: string, mutant?: string): Promise<void> {
  const bundle = await bundleSimulation("lab/playground/engine/worker.ts", mutant);
  // The version includes a hash of the code, because a shared link can replay its run only on exactly the same code.
  const version = `${manifest.version}-${hash("sha256", bundle.script).slice(0, 8)}`;
  const html = await buildPageHtml({
    title: `Bazaar playground${mutant === undefined ? "" : ` with the deliberate bug ${mutant}`}`,
    script: "lab/playground/page/main.tsx",
    styles: [sharedStyle, consoleStyle, "lab/playground/page/playground.css"],
    connectSource: "'none'",
    worker: { ...bundle, version },
  });
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, html);
}

if (import.meta.main) {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: { mutant: { type: "string" } },
  });
  await buildPlayground(positionals[0] ?? join(root, "dist/playground.html"), values.mutant);
}
