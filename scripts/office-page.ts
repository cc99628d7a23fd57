/**
 * office-page.ts FILE: writes the back office as one page, with its script and its style. A front-end then has only a
 * file to send, and compiles nothing while it takes orders.
 */
import { hash } from "node:crypto";
import { renameSync, writeFileSync } from "node:fs";
import { buildSync } from "esbuild";
import { present } from "../src/lib/assert.ts";
import { root } from "./check.ts";

/** esbuild escapes `</script` and `</style`, so the result can stand in a page. */
function bundled(source: string): string {
  const { outputFiles } = buildSync({
    absWorkingDir: root,
    entryPoints: [source],
    bundle: true,
    minify: true,
    format: "esm",
    write: false,
  });
  return present(outputFiles[0], source).text;
}

export function writeOfficePage(file: string): void {
  const script = bundled("src/ui/console/office.ts");
  const style = bundled("src/ui/console/page.css") + bundled("src/ui/console/sell.css");
  const allowed = (text: string): string => `'sha256-${hash("sha256", text, "base64")}'`;
  const policy = `default-src 'none'; script-src ${allowed(script)}; style-src ${allowed(style)}; img-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'`;
  const html = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="robots" content="noindex">
<title>Bazaar back office</title>
<link rel="icon" href="data:,">
<style>${style}</style>
<script type="module">${script}</script>
</head>
<body><noscript>This page needs JavaScript.</noscript></body>
</html>
`;
  writeFileSync(`${file}.tmp`, html);
  renameSync(`${file}.tmp`, file);
}

if (import.meta.main) writeOfficePage(present(process.argv[2], "the name of the file"));
