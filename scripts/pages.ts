/**
 * `pages.ts [DIRECTORY]`: builds the web pages: the console, the viewer for recorded runs, and the back office. Each
 * becomes one HTML file that includes its script, styles and content security policy, so a server only sends a file and
 * needs no compiler.
 */

import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { present } from "../src/lib/assert.ts";
import { cspHashSource } from "../src/ui/manual/frame.ts";
import { root } from "./check.ts";

interface PageDefinition {
  readonly title: string;
  readonly script: string;
  readonly styles: readonly string[];
  /** The content security policy's `connect-src`: where the page may send requests. */
  readonly connectSource: "'self'" | "'none'";
  /**
   * The script that the page runs in a web worker, and the npm packages bundled in it. It is embedded as JSON in the
   * element `#worker`.
   */
  readonly worker?: {
    readonly script: string;
    readonly version: string;
    readonly packages: readonly string[];
  };
}

export const sharedStyle = "src/ui/shared/page.css";
export const consoleStyle = "src/ui/console/console.css";
const officeStyle = "src/ui/office/office.css";

const pagesByFileName: Readonly<Record<string, PageDefinition>> = {
  "console.html": {
    title: "Bazaar console",
    script: "src/ui/console/main.tsx",
    styles: [sharedStyle, consoleStyle, officeStyle],
    connectSource: "'self'",
  },
  "recording.html": {
    title: "Bazaar recording",
    script: "src/ui/console/recording.tsx",
    styles: [sharedStyle, consoleStyle],
    connectSource: "'none'",
  },
  "office.html": {
    title: "Bazaar back office",
    script: "src/ui/office/main.tsx",
    styles: [sharedStyle, officeStyle],
    connectSource: "'self'",
  },
};

/**
 * Bundles and minifies a script or stylesheet. esbuild escapes `</script` and `</style`, so the result is safe to
 * inline in HTML.
 */
async function bundleForInlining(source: string): Promise<string> {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: [source],
    tsconfig: "src/ui/console/tsconfig.json",
    bundle: true,
    minify: true,
    format: "esm",
    write: false,
  });
  return present(outputFiles[0], source).text;
}

function licenseComment(name: string): string {
  const folder = join(root, "node_modules", name);
  const file = readdirSync(folder).find((each) => /^license/i.test(each));
  const license = readFileSync(join(folder, present(file, `the license of ${name}`)), "utf8");
  return `<!-- This page includes ${name}. ${license}-->`;
}

export async function buildPageHtml(page: PageDefinition): Promise<string> {
  const { worker } = page;
  const script = await bundleForInlining(page.script);
  const style = (await Promise.all(page.styles.map(bundleForInlining))).join("");
  // The content security policy blocks all external resources, and prevents text in the market's data from running as a
  // script.
  const policy = [
    "default-src 'none'",
    // A worker inherits this policy, and needs 'unsafe-eval' because src/lib/codec.ts generates code at run time.
    `script-src ${cspHashSource(script)}${worker ? " 'unsafe-eval'; worker-src blob:" : ""}`,
    `style-src ${cspHashSource(style)}`,
    "img-src data:",
    `connect-src ${page.connectSource}`,
    "base-uri 'none'",
    "form-action 'none'",
  ].join("; ");
  const included = ["preact", ...(worker?.packages ?? [])].map(licenseComment);
  if (worker !== undefined) {
    const json = JSON.stringify(worker).replaceAll("<", "\\u003c");
    included.push(`<script type="application/json" id="worker">${json}</script>`);
  }
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="robots" content="noindex">
<title>${page.title}</title>
<!-- Copyright 2026 The Bazaar authors. Licensed under the Apache License, Version 2.0. -->
<link rel="icon" href="data:,">
<style>${style}</style>
${included.join("\n")}
<script type="module">${script}</script>
</head>
<body><noscript>This page needs JavaScript.</noscript></body>
</html>
`;
}

/**
 * Builds all pages into the directory. It replaces only changed files, and does so atomically, because servers and
 * tests may be reading them.
 */
export async function buildPages(directory: string = join(root, "dist")): Promise<void> {
  mkdirSync(directory, { recursive: true });
  for (const [name, page] of Object.entries(pagesByFileName)) {
    const file = join(directory, name);
    const html = await buildPageHtml(page);
    if (existsSync(file) && readFileSync(file, "utf8") === html) continue;
    const temporary = `${file}.${process.pid}.tmp`;
    writeFileSync(temporary, html);
    renameSync(temporary, file);
  }
}

if (import.meta.main) await buildPages(process.argv[2]);
