/**
 * `client-package.ts DIRECTORY`: adds to the build in DIRECTORY what projects that import Bazaar need. These are
 * CommonJS versions of the client, `bazaar/stripe` and `bazaar/testing`, which Jest needs by default, and the separate package
 * `bazaar-client` in DIRECTORY/client.
 */
import { cpSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type BuildOptions, build } from "esbuild";
import manifest from "../package.json" with { type: "json" };
import { root } from "./check.ts";

const [built = "dist"] = process.argv.slice(2);
const commonjsDirectory = join(built, "commonjs");
const clientPackageDirectory = join(built, "client");

async function bundleAsCommonjs(path: string, options: BuildOptions = {}): Promise<void> {
  await build({
    absWorkingDir: root,
    entryPoints: [`${path}.ts`],
    outfile: join(commonjsDirectory, `${path}.js`),
    bundle: true,
    format: "cjs",
    platform: "node",
    // Browsers and bundlers get this code too.
    target: "es2023",
    ...options,
  });
}

for (const path of globSync("src/**/*.d.ts", { cwd: built })) {
  const file = join(built, path);
  // Remove `#private` from the type declarations. With it, TypeScript would treat the client classes of `bazaar` and
  // `bazaar-client` as incompatible.
  const declarations = readFileSync(file, "utf8").replace(/^ *#private;\r?\n/gm, "");
  // The generated types are deeply nested, so tabs make the client's package much smaller.
  writeFileSync(
    file,
    declarations.replace(/^( {4})+/gm, (spaces) => "\t".repeat(spaces.length / 4)),
  );
  cpSync(file, join(commonjsDirectory, path));
}
writeFileSync(join(commonjsDirectory, "package.json"), '{ "type": "commonjs" }\n');
await bundleAsCommonjs("src/client/index");
await bundleAsCommonjs("src/client/stripe");
// `bazaar/testing` locates the market's executable from `import.meta.url`, so set that to the ES module's URL.
await bundleAsCommonjs("src/test-market/index", {
  define: { "import.meta.url": "esModuleUrl" },
  banner: {
    js: '"use strict"; const esModuleUrl = require("node:url").pathToFileURL(__dirname + "/../../../src/test-market/index.js").href;',
  },
});

for (const path of globSync(["{,commonjs/}src/{client,lib/random.d.ts}", "commonjs/package.json"], {
  cwd: built,
}))
  cpSync(join(built, path), join(clientPackageDirectory, path), { recursive: true });
// The generated declarations are large, so the ES modules share the CommonJS copy.
for (const name of ["api", "parsers"])
  writeFileSync(
    join(clientPackageDirectory, `src/client/${name}.generated.d.ts`),
    `export * from "../../commonjs/src/client/${name}.generated.js";\n`,
  );
for (const name of ["LICENSE", "NOTICE"]) cpSync(join(root, name), join(clientPackageDirectory, name));
// Use the client guide as the package's README, but strip its links to other pages, which the package does not contain.
const clientGuide = readFileSync(join(root, "docs/build/client.md"), "utf8");
writeFileSync(
  join(clientPackageDirectory, "README.md"),
  clientGuide.replace(/\[([^[\]]+)\]\([\w./-]+\.md(#[\w-]+)?\)/g, "$1"),
);

const conditionsOf = (entry: "." | "./stripe"): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(manifest.exports[entry]).map(([name, path]) => [name, path.replace("/dist", "")]),
  );
const clientManifest = {
  name: "bazaar-client",
  version: manifest.version,
  description: "The typed client of Bazaar's HTTP API, for Node, browsers and Cloudflare Workers.",
  license: manifest.license,
  private: true,
  type: "module",
  sideEffects: false,
  engines: { node: ">=26" },
  // `main` and `types` are for older tools that do not read `exports`.
  main: "./commonjs/src/client/index.js",
  types: "./src/client/index.d.ts",
  exports: {
    ".": conditionsOf("."),
    "./stripe": conditionsOf("./stripe"),
    "./package.json": "./package.json",
  },
};
writeFileSync(
  join(clientPackageDirectory, "package.json"),
  `${JSON.stringify(clientManifest, undefined, 2)}\n`,
);
