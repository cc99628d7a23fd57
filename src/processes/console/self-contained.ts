/**
 * One HTML file with the page's screens and a recording, to attach to an incident. It needs no server: each module is a
 * `data:` address, and an import map tells the browser which.
 */
import { moduleUrl } from "../../lib/module-url.ts";
import type { Recording } from "../../ui/model/recording.ts";
import { assetAt, packages } from "./assets.ts";

const relativeImport = /(\bfrom |\bimport )"(\.{1,2}\/[^"]+)"/g;

const contentOf = async (path: string): Promise<string> => {
  const asset = await assetAt(path);
  if (asset === undefined) throw new Error(`The console has no file ${path}.`);
  return asset.content;
};

const dataAddress = (script: string): string =>
  `data:text/javascript;base64,${Buffer.from(script).toString("base64")}`;

/** Adds the module and all that it imports. A module is known by its path without the first slash. */
async function collect(path: string, imports: Record<string, string>): Promise<void> {
  const name = path.slice(1);
  if (Object.hasOwn(imports, name)) return;
  imports[name] = "";
  const imported: string[] = [];
  const script = (await contentOf(path)).replaceAll(relativeImport, (_, keyword: string, target: string) => {
    const { pathname } = new URL(target, `http://page${path}`);
    imported.push(pathname);
    return `${keyword}"${pathname.slice(1)}"`;
  });
  imports[name] = dataAddress(script);
  for (const each of imported) await collect(each, imports);
}

/** JSON that can stand in a script element, whatever its texts contain. */
const embedded = (value: unknown): string => JSON.stringify(value).replaceAll("<", "\\u003c");

export async function selfContained(recording: Recording): Promise<string> {
  const imports: Record<string, string> = {};
  for (const [specifier, path] of Object.entries(packages))
    imports[specifier] = dataAddress(await contentOf(path));
  const main = moduleUrl("/src/ui/console/recorded.ts", import.meta.url).pathname;
  await collect(main, imports);
  const policy =
    "default-src 'none'; script-src 'unsafe-inline' data:; style-src 'unsafe-inline'; img-src data:";
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Bazaar recording</title>
<link rel="icon" href="data:,">
<style>${await contentOf("/src/ui/console/page.css")}</style>
<script type="importmap">${embedded({ imports })}</script>
<script type="application/json" id="recording">${embedded(recording)}</script>
</head>
<body><div id="page"></div><script type="module">import "${main.slice(1)}";</script></body>
</html>
`;
}
