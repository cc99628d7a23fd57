/** `client-package.ts DIRECTORY`: makes the package `bazaar-client` in DIRECTORY/client, from the build in DIRECTORY. */
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import manifest from "../package.json" with { type: "json" };

const [built = "dist"] = process.argv.slice(2);
const folder = join(built, "client");

for (const path of ["src/client", "src/lib/random.d.ts"])
  cpSync(join(built, path), join(folder, path), { recursive: true });
for (const name of ["LICENSE", "NOTICE"]) cpSync(new URL(`../${name}`, import.meta.url), join(folder, name));

const types = "./src/client/index.d.ts";
const clientManifest = {
  name: "bazaar-client",
  version: manifest.version,
  description: "The typed client of Bazaar's HTTP API, for Node and browsers.",
  license: manifest.license,
  private: true,
  type: "module",
  sideEffects: false,
  engines: { node: ">=20" },
  types,
  exports: { ".": { types, default: "./src/client/index.js" }, "./package.json": "./package.json" },
  dependencies: { jose: manifest.dependencies.jose },
};
writeFileSync(join(folder, "package.json"), `${JSON.stringify(clientManifest, undefined, 2)}\n`);
