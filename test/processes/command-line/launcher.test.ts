/** Tests what bin/ does before the command itself runs. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { root, Terminal } from "../terminal.test-support.ts";

/** Returns a terminal with the file `preload.cjs`. */
function openTerminal(t: TestContext, preload: string): Terminal {
  const terminal = new Terminal("empty");
  t.after(() => terminal.close());
  writeFileSync(join(terminal.directory, "preload.cjs"), preload);
  return terminal;
}

const node = `XDG_CACHE_HOME="$PWD/cache" '${process.execPath}' --require ./preload.cjs`;
const printCache = `${node} -p 'require("${root}bin/cache-directory.mjs").compileCacheDirectory()'`;

test("on an older Node, the command and the build say which Node to install, and do nothing else", async (t) => {
  const terminal = openTerminal(
    t,
    'Object.defineProperty(process, "versions", { value: { ...process.versions, node: "24.24.0" } });',
  );
  for (const program of ["bin/bazaar.mjs", "scripts/prepare.mjs"])
    assert.match(
      await terminal.run(`${node} '${root}${program}' up 2>&1; echo $?; ls`),
      /^bazaar needs Node 26 or newer; this is 24\.24\.0 .*\nInstall Node 26 .*\n.*`bazaar down`.*\n2\npreload.cjs\n$/,
    );
});

test("the compile cache is not used if others could replace it", async (t) => {
  const terminal = openTerminal(t, "");
  const cache = await terminal.run(printCache);
  assert.match(cache, /\/cache\/bazaar\/compiled\n$/);
  for (const parent of ["cache", "cache/bazaar"]) {
    assert.equal(await terminal.run(`chmod 777 ${parent}; ${printCache}`), "undefined\n");
    assert.equal(await terminal.run(`chmod +t ${parent}; ${printCache}`), cache);
  }
});

test("the compile cache is used although another command makes each of its directories first", async (t) => {
  const terminal = openTerminal(
    t,
    `const fs = require("fs"), { mkdirSync } = fs;
    fs.mkdirSync = (...given) => { mkdirSync(...given); mkdirSync(...given); };`,
  );
  assert.match(await terminal.run(printCache), /\/compiled\n$/);
});
