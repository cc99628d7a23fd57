/**
 * Tests the npm package as a user gets it: packed, installed into an empty folder outside the checkout, and run with
 * `npx`. The examples of client-examples.md are compiled there, and run in order against a new
 * market. Dependencies that are not in npm's cache are downloaded from the registry.
 */

import assert from "node:assert/strict";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { after, before, test } from "node:test";
import { isAlive } from "../../../lab/harness/processes.ts";
import { isCi } from "../../../scripts/test-file.ts";
import { BazaarClient } from "../../../src/client/client.ts";
import {
  buildWorkbook,
  numericCell,
  sheetXml,
} from "../../../src/imports/read/xlsx/workbook.test-support.ts";
import { fullTest } from "../../../src/lib/depth.test-support.ts";
import { programFolder } from "../../../src/lib/module-url.ts";
import { crawlPages } from "../../../src/ui/manual/crawl.test-support.ts";
import { renderManual } from "../../../src/ui/manual/render-manual.ts";
import { isFullDepth } from "../market.test-support.ts";
import { guides, runGuide } from "../run-guide.test-support.ts";
import { root, signalProcessGroup, Terminal } from "../terminal.test-support.ts";

const fastInstallFlags = "--prefer-offline --no-audit --no-fund";
/** This timeout allows for a busy machine and empty caches. */
const installTimeoutMs = 200_000;
/** Checks the packages' declarations, but not TypeScript's own. scripts/check.ts explains the other two settings. */
const tsc = `GOGC=400 '${join(root, "node_modules/.bin/tsc")}' --checkers 1 --skipDefaultLibCheck`;
/** The program that `npx` finds. Starting `npx` costs more than most subcommands, so not every command uses it. */
const installedBazaar = "node_modules/.bin/bazaar";
const esbuild = join(root, "node_modules/.bin/esbuild");

const checkoutManual = renderManual(programFolder);

const terminal = new Terminal("empty");
after(() => terminal.close());
before(async () => {
  // Skip the build in a normal CI run, where `npm ci` has just done it.
  const unbuilt = isCi && !isFullDepth ? "--ignore-scripts" : "";
  for (const folder of [".", "./dist/client"])
    await terminal.run(
      `cd '${root}' && npm pack ${folder} --silent ${unbuilt} --pack-destination '${terminal.directory}'`,
    );
  await terminal.run(`npm install ${fastInstallFlags} ./bazaar-*.tgz`, installTimeoutMs);
  symlinkSync(join(root, "node_modules/@types"), join(terminal.directory, "node_modules/@types"));
});

/** Lists the files of the `bazaar` package installed in `folder`. */
function listInstalledFiles(folder: string): readonly string[] {
  const cwd = join(folder, "node_modules/bazaar");
  const found = globSync("**", { cwd, withFileTypes: true }).filter((entry) => entry.isFile());
  return found.map((entry) => relative(cwd, join(entry.parentPath, entry.name))).sort();
}

test("the npm package contains the documentation, the sources, LICENSE and NOTICE, but no tests or mutation-testing code", () => {
  const files = listInstalledFiles(terminal.directory);
  for (const name of [
    "LICENSE",
    "NOTICE",
    "README.md",
    "GUARANTEES.md",
    "deploy/bazaar.service",
    "docs/build/client.md",
    "docs/dashboard.json",
    "docs/course/1-everything-dies.md",
    "src/lib/assert.ts",
  ]) {
    assert.ok(files.includes(name), name);
  }
  assert(
    !files.includes("src/cli/main.ts"),
    "a package with this file, unpacked anywhere, counts as a checkout",
  );
  assert.deepEqual(
    files.filter((name) => /\.test\b|^test\/|conformance|mutant|^dist\/.*(?<!\.d)\.ts$/.test(name)),
    [],
  );
});

/** Checks the manual of the package that is installed in `folder`, and whose market runs at `url`. */
async function assertManualIsComplete(url: string, folder: string): Promise<void> {
  const { pages, anchorLinks, deadLinks } = await crawlPages(url);
  assert(anchorLinks.length > 100);
  assert.deepEqual(deadLinks, []);

  // A missing page or picture leaves no dead link, because the server shows its text instead. So compare with the
  // checkout's pages. Only a form leads to the search page.
  const differing = [...checkoutManual.pages]
    .filter(
      ([path, { html }]) => path !== "search.html" && pages.get(`/${path}`) !== Buffer.from(html).toString(),
    )
    .map(([path]) => path);
  assert(checkoutManual.pages.size > 100);
  assert.deepEqual(differing, []);

  // The server shows links to source files as text too. They are for readers of the installed Markdown files.
  const cwd = join(folder, "node_modules/bazaar");
  const targets = globSync("**/*.md", { cwd, exclude: ["node_modules"] }).flatMap((page) =>
    Array.from(
      readFileSync(join(cwd, page), "utf8").matchAll(/\]\((?!https?:)([^()#\s]+)/g),
      ([, target = ""]) => join(dirname(page), target),
    ),
  );
  assert(targets.some((target) => target.endsWith(".ts")));
  assert.deepEqual(
    targets.filter((target) => !existsSync(join(cwd, target))),
    [],
  );
}

test("the bazaar-client package installs without dependencies, is under 1 MB, and works without Node's types and modules", async (t) => {
  const shop = new Terminal("empty");
  t.after(() => shop.close());
  const project = join(shop.directory, "shop");
  mkdirSync(project);
  symlinkSync(root, join(shop.directory, "bazaar"));
  const [, commands] =
    /^## Installation.*?^```sh\n(.*?)\n```/ms.exec(
      readFileSync(join(root, "docs/build/client.md"), "utf8"),
    ) ?? [];
  await shop.run(
    `set -e; cd shop; echo {} > package.json; ${commands} ${fastInstallFlags}`,
    installTimeoutMs,
  );

  const cwd = join(project, "node_modules");
  assert.deepEqual(globSync("*", { cwd }).sort(), ["bazaar-client"]);
  assert.match(readFileSync(join(cwd, "bazaar-client/README.md"), "utf8"), /new BazaarClient/);
  const bytes = globSync("**", { cwd }).reduce((sum, path) => sum + statSync(join(cwd, path)).size, 0);
  t.diagnostic(`${bytes} bytes installed`);
  assert(bytes < 1_000_000);

  const program = `import { BazaarClient, signBuyerToken } from "bazaar-client";
    const token = await signBuyerToken({ secret: "bzk_1_secret", customer: "ada" });
    new BazaarClient({ url: "http://127.0.0.1:8000", token }).close();
    console.log(token);`;
  writeFileSync(join(project, "shop.mts"), program);
  await shop.run(`cd shop && ${tsc} --ignoreConfig --strict --target es2022 --module nodenext shop.mts`);
  assert.match(await shop.run("node shop/shop.mjs"), /^[\w-]+\.[\w-]+\.[\w-]+\n$/);
  await shop.run(`'${esbuild}' shop/shop.mjs --bundle --platform=browser --format=esm --outfile=page.js`);
});

test("both packages export the adapter for Stripe, whose declarations need no `stripe` and accept its client", async () => {
  const imports = (name: string): string => `import { stripeProvider } from "${name}/stripe";
    import type { PaymentProvider } from "${name}";
    export const provider: PaymentProvider = stripeProvider(undefined as never);
    console.log(Object.keys(provider).join());`;
  for (const name of ["bazaar", "bazaar-client"])
    for (const extension of ["mts", "cts"])
      writeFileSync(join(terminal.directory, `adapter-${name}.${extension}`), imports(name));
  assert(!existsSync(join(terminal.directory, "node_modules/stripe")));
  const strictly = `${tsc} --ignoreConfig --strict --target es2022 --module node16`;
  await terminal.run(`${strictly} adapter-*.?ts`);
  assert.equal(
    await terminal.run("for file in adapter-*.?js; do node --no-experimental-require-module $file; done"),
    "payments,refund,changedPayments\n".repeat(4),
  );
  symlinkSync(join(root, "node_modules/stripe"), join(terminal.directory, "node_modules/stripe"));
  const typed = `import { stripeProvider } from "bazaar-client/stripe";
    import Stripe from "stripe";
    stripeProvider(new Stripe("sk_test"));`;
  writeFileSync(join(terminal.directory, "with-stripe.mts"), typed);
  await terminal.run(`${strictly} --skipLibCheck --types node --noEmit with-stripe.mts`);
});

test("the programs of the guide to one's own shop also compile as TypeScript", async () => {
  const guide = readFileSync(join(root, "docs/build/own-shop.md"), "utf8");
  const programs = [...guide.matchAll(/`([\w-]+)\.mjs`[^`]*(?:`npx[^`]*`[^`]*)?^```js\n([\s\S]*?)^```/gm)];
  assert.equal(programs.length, guide.split("```js\n").length - 1);
  const files = programs.map(([, name, code = ""]) => {
    writeFileSync(join(terminal.directory, `${name}.mts`), code);
    return `${name}.mts`;
  });
  // JavaScript has no annotations on parameters.
  const flags = "--ignoreConfig --strict --noImplicitAny false --noEmit --types node --module nodenext";
  await terminal.run(`${tsc} ${flags} --target es2024 ${files.join(" ")}`);
});

/**
 * Writes each TypeScript example of client-examples.md to a file. Returns each file with its documented output.
 */
function writeClientExamples(url: string): readonly { readonly file: string; readonly prints: string }[] {
  const guide = readFileSync(join(root, "test/processes/client/client-examples.md"), "utf8");
  const blocks = [...guide.matchAll(/^```ts\n([\s\S]*?)^```\n\n```text\n([\s\S]*?)^```/gm)];
  assert.equal(blocks.length, guide.split("```ts\n").length - 1, "every example says what it prints");
  return blocks.map(([, code = "", prints = ""], i) => {
    const file = `example-${i}.mts`;
    writeFileSync(join(terminal.directory, file), code.replaceAll("http://127.0.0.1:8000", url));
    return { file, prints };
  });
}

test("a market started from the installed package serves its manual, and every example in client-examples.md prints its documented output", async (t) => {
  const up = await terminal.startMarket("exec npx --no-install bazaar up --port 0 --orders 1 --catalogs 1");
  assert.match(await terminal.run("npx --no-install bazaar status"), /leads in term/);
  const headers = { accept: "text/html" };
  assert.equal((await fetch(`${up.url}/office`, { headers })).status, 200);
  await assertManualIsComplete(up.url, terminal.directory);

  const sheet = sheetXml([
    ["name", "price"],
    ["Pen", numericCell("2")],
  ]);
  writeFileSync(join(terminal.directory, "items.xlsx"), buildWorkbook({ Items: sheet }));
  assert.match(
    await terminal.run(`${installedBazaar} import items.xlsx --similar new --dry-run`),
    /^1 added/m,
  );

  const strictly = `${tsc} --ignoreConfig --strict --target es2024 --types node example-*.mts`;
  const files = writeClientExamples(up.url);
  assert(files.length > 0);
  await terminal.run(`${strictly} --module esnext --moduleResolution bundler --noEmit`);
  await terminal.run(`${strictly} --module nodenext --moduleResolution nodenext`);
  const [secret] =
    /bzk_\S+/.exec(await terminal.run(`${installedBazaar} key add web --scope checkout`)) ?? [];
  for (const { file, prints } of files) {
    assert.equal(
      await terminal.run(`CHECKOUT_KEY=${secret} node ${file.replace(".mts", ".mjs")}`),
      prints,
      file,
    );
  }
  await terminal.run(`'${esbuild}' example-0.mjs --bundle --platform=browser --format=esm --outfile=page.js`);
  assert.match(
    await terminal.run(`${installedBazaar} export order-1`),
    /^order_number,.*\r\n0,1,.*,FishCo,3,/,
  );

  // The examples read their orders as a single page, so also test paging here with a small page size.
  const client = new BazaarClient({ url: up.url });
  t.after(() => client.close());
  const numbers: number[] = [];
  for await (const { number } of client.eachOrder({ limit: 1 })) numbers.push(number);
  assert(numbers.length > 2);
  assert.deepEqual(numbers, [...numbers.keys()].reverse());
  assert.deepEqual(await client.allItems({ limit: 3 }), await client.allItems());

  const ended = once(up.child, "close");
  signalProcessGroup(up.child, "SIGINT");
  await ended;
  assert.match(up.said.stderr, /stopping[\s\S]*stopped/);
  assert.deepEqual(terminal.pidsSeen.filter(isAlive), []);
});

test("the example test in docs/build/test-your-shop.md passes, and its client has a type that is compatible with bazaar-client", async () => {
  const guide = readFileSync(join(root, "docs/build/test-your-shop.md"), "utf8");
  const [, example = ""] = /^```js\n(.*?)^```/ms.exec(guide) ?? [];
  writeFileSync(join(terminal.directory, "checkout.test.mjs"), example);
  assert.match(
    await terminal.run("env -u NODE_TEST_CONTEXT node --test --test-reporter tap checkout.test.mjs"),
    /^ok 1 - a payment/m,
  );
  const typed = `import { startMarket } from "bazaar/testing";
    import type { BazaarClient } from "bazaar-client";
    export async function use(shop: (client: BazaarClient) => Promise<void>) {
      await using market = await startMarket({ items: [{ name: "Mug", priceMinor: 1200, quantity: 5 }] });
      await shop(market.client);
    }`;
  for (const name of ["typed.mts", "typed.cts"]) writeFileSync(join(terminal.directory, name), typed);
  await terminal.run(`${tsc} --ignoreConfig --strict --target es2022 --module node16 --noEmit typed.?ts`);
});

// Only the full test run (`npm run prove`) includes these tests, because guides.test.ts runs the same examples from the
// sources.
for (const { path, markdown } of guides) {
  fullTest(`the examples of ${path} print what the page shows with the installed packages`, async () => {
    assert.deepEqual(await runGuide(markdown, join(terminal.directory, "node_modules")), []);
  });
}

// This test only imitates Jest's environment. test/toolchains runs the real Jest.
test("the packages bazaar and bazaar-client work with `require()`, share the ClientFailure error type, and need no global crypto", async () => {
  const program = `delete globalThis.crypto;
    delete globalThis.TextEncoder;
    const { ClientFailure, signBuyerToken } = require("bazaar-client");
    const failure = new (require("bazaar").ClientFailure)("closed", "", {});
    console.log(failure instanceof ClientFailure, failure instanceof class extends ClientFailure {}, new Error() instanceof ClientFailure);
    console.log(typeof require("bazaar/testing").startMarket);
    signBuyerToken({ secret: "bzk_1_secret", customer: "ada" }).then(console.log);`;
  writeFileSync(join(terminal.directory, "required.cjs"), program);
  assert.match(
    await terminal.run("node --no-experimental-require-module required.cjs"),
    /^true false false\nfunction\n[\w-]+\.[\w-]+\.[\w-]+\n$/,
  );
});

// Only the full test run (`npm run prove`) includes this test, because others cover most of it: the demo test below
// runs lab/ from the package, and test/sim checks determinism.
fullTest(
  "`bazaar sim` gives the same result for a seed in the installed package as in a checkout",
  async () => {
    const words = "sim --seed 8 --seconds 5";
    const last = (text: string): string | undefined => text.trimEnd().split("\n").at(-1);
    const here = last(await terminal.run(`node '${root}/bin/bazaar.mjs' ${words}`));
    assert.match(here ?? "", /^seed 8: ok .*"hash":/);
    assert.equal(last(await terminal.run(`npx --no-install bazaar ${words}`)), here);
  },
);

test("`bazaar demo` runs from the installed package", async () => {
  assert.match(
    await terminal.run(`${installedBazaar} demo --dialect pygmy`, installTimeoutMs),
    /^PASSED: pygmy/m,
  );
});

test("the client that a published system prints at its start runs from the installed package", async () => {
  const own = new Terminal("empty");
  try {
    const up = await own.startMarket(
      `'${join(terminal.directory, installedBazaar)}' up --protocol toystore --port 0 --console off`,
    );
    const client = /^client +(.+)/m.exec(up.said.stdout)?.[1];
    assert.match(client ?? "", /node_modules\/bazaar\/published\/client\.mjs/);
    assert.match(await own.run(`${client} --p 1 --rounds 2`), /^Confirmed orders: 2\./m);
  } finally {
    own.close();
  }
});

test("`bazaar playground --out` writes the page from the installed package, and refuses to overwrite an unrelated file", async () => {
  const command = `${installedBazaar} playground --out`;
  const [address = ""] = /file:\S+/.exec(await terminal.run(`${command} 'my site/#1.html'`)) ?? [];
  assert(readFileSync(new URL(address)).includes('id="worker"'));
  assert.match(await terminal.run(`${command} package.json 2>&1 || test $? -eq 2`), /is not replaced/);
});

if (isFullDepth) {
  test("scripts/build.ts works with an empty PATH", async () => {
    await terminal.run(
      `PATH=/nowhere '${process.execPath}' '${root}scripts/build.ts' "$PWD/other build"`,
      installTimeoutMs,
    );
    assert(statSync(join(terminal.directory, "other build/client/package.json")).isFile());
  });

  test("`bazaar rehearse` runs from the installed package", async () => {
    const words =
      "--market books --buyers 20 --hold-seconds 2 --orders 1 --frontends 1 --catalogs 0 --no-kill";
    assert.match(
      await terminal.run(`npx --no-install bazaar rehearse ${words}`, installTimeoutMs),
      /: 5 sold\n[\s\S]*\nverified: /,
    );
  });
}

test("installing Bazaar from a git URL gives the same files as the tarball, and a market that takes an order and serves its manual", async (t) => {
  const repository = join(terminal.directory, "repository");
  for (const name of ["bin", "deploy", "docs", "lab", "published", "scripts", "src"])
    cpSync(join(root, name), join(repository, name), { recursive: true });
  for (const name of globSync("{*.md,LICENSE,NOTICE,tsconfig*.json}", { cwd: root })) {
    cpSync(join(root, name), join(repository, name));
  }
  // npm installs all devDependencies before it packs a git dependency. Remove those that the build does not need, to
  // save minutes.
  const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    readonly devDependencies: Readonly<Record<string, string>>;
  };
  const tools = Object.entries(manifest.devDependencies).filter(([name]) =>
    /^(typescript|esbuild|preact|buffer|crc-32|dequal|events|pathe|@noble\/hashes|@types\/.*)$/.test(name),
  );
  const slim = { ...manifest, devDependencies: Object.fromEntries(tools) };
  writeFileSync(join(repository, "package.json"), JSON.stringify(slim));
  const author = "-c user.name=test -c user.email=test@localhost";
  await terminal.run(`cd repository && git init -q && git add . && git ${author} commit -qm test`);
  const other = new Terminal("empty");
  t.after(() => other.close());
  // npm installs twice, once for the build and once for the project.
  await other.run(`npm install ${fastInstallFlags} 'git+file://${repository}'`, 2 * installTimeoutMs);
  assert.equal(
    listInstalledFiles(other.directory).join("\n"),
    listInstalledFiles(terminal.directory).join("\n"),
  );
  assert.match(await other.run("npx --no-install bazaar --version"), /^\d+\.\d+\.\d+\n$/);
  const up = await other.startMarket(`exec ${installedBazaar} up --port 0 --standalone`);
  const client = new BazaarClient({ url: up.url });
  t.after(() => client.close());
  assert.equal((await client.order({ name: "FishCo", quantity: 1 })).kind, "placed");
  await assertManualIsComplete(up.url, other.directory);
  up.child.kill("SIGTERM");
  await once(up.child, "close");

  // Simulate an installation with `--ignore-scripts`, which leaves the package without `dist`.
  rmSync(join(other.directory, "node_modules/bazaar/dist"), { recursive: true });
  assert.match(
    await other.run("npx --no-install bazaar up 2>&1 || test $? -eq 2"),
    /^bazaar was installed without being built.*ignore-scripts/,
  );
});
