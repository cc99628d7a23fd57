/**
 * The files of the page. Browsers load the modules of the sources one by one, without a bundler: TypeScript is stripped
 * of its types when a file is first requested. An installed package has JavaScript already.
 */
import { hash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { stripTypeScriptTypes } from "node:module";
import { extname } from "node:path";
import { moduleUrl } from "../../lib/module-url.ts";

export interface Asset {
  readonly type: string;
  readonly content: string;
}

/** `src/` of a checkout, or `dist/src/` of a package. */
const sources = new URL("../../", import.meta.url);

/** Only these folders have modules for browsers. */
const served =
  /^\/src\/((ui\/(console|model|office|shared)|lib)(\/[a-z0-9-]+)+|market\/values\/(customer-key|names|invisible-characters|request-limits))\.(ts|js|css)$/;

/** The packages that the page imports, by the name of the import. */
export const packages: Readonly<Record<string, string>> = {
  preact: "/packages/preact.js",
  "preact/hooks": "/packages/preact-hooks.js",
};

const imports = JSON.stringify({ imports: packages });
const main = moduleUrl("/src/ui/console/main.ts", new URL(import.meta.url).href).pathname;

const html = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Bazaar console</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="/src/ui/console/page.css">
<link rel="stylesheet" href="/src/ui/console/sell.css">
<script type="importmap">${imports}</script>
<script type="module" src="${main}"></script>
</head>
<body><div id="page"><noscript>This page needs JavaScript.</noscript></div></body>
</html>
`;

/** Nothing is loaded from elsewhere, no text of the market can become a script, and no other page can embed this one. */
export const contentPolicy = [
  "default-src 'none'",
  `script-src 'self' 'sha256-${hash("sha256", imports, "base64")}'`,
  "style-src 'self'",
  "img-src data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

const known = new Map<string, Promise<Asset | undefined>>();

async function load(path: string): Promise<Asset | undefined> {
  const [specifier] = Object.entries(packages).find(([, at]) => at === path) ?? [];
  if (specifier !== undefined) {
    const content = await readFile(new URL(import.meta.resolve(specifier)), "utf8");
    return { type: "text/javascript", content };
  }
  if (!served.test(path)) return undefined;
  try {
    const content = await readFile(new URL(path.slice("/src/".length), sources), "utf8");
    if (extname(path) === ".css") return { type: "text/css", content };
    return {
      type: "text/javascript",
      content: extname(path) === ".ts" ? stripTypeScriptTypes(content) : content,
    };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** The file at a path of the page's address; `undefined`: there is none. Each screen has a path of its own. */
export function assetAt(path: string): Promise<Asset | undefined> {
  if (/^(\/sell)?\/[a-z-]*(\/\d+)?$/.test(path)) return Promise.resolve({ type: "text/html", content: html });
  const found = known.get(path) ?? load(path);
  // Unknown paths are not remembered: there is no limit to their number.
  void found.then(
    (asset) => asset !== undefined && known.set(path, found),
    () => undefined,
  );
  return found;
}
