/**
 * Runs a guide's examples against a new copy of the shop that docs/start/open-a-shop.md sets up. To save processor time, the
 * shop is one process, and gets its items and its checkout key over HTTP.
 */
import assert from "node:assert/strict";
import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { call, dataOf } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { writeShop } from "../../src/cli/new-shop/shop-files.ts";
import { BazaarClient } from "../../src/client/client.ts";
import { present } from "../../src/lib/assert.ts";
import { parseGuideSteps, showsOutput } from "./guide-steps.test-support.ts";
import { type RunningCommand, root, Terminal } from "./terminal.test-support.ts";

const readPage = (path: string): string => readFileSync(join(root, path), "utf8");

/** The guides and exact rules that have a `console` block. Each of these two parts of a page gets a new shop. */
export const guides = globSync("docs/**/*.md", { cwd: root })
  .sort()
  .flatMap((path) =>
    readPage(path)
      .split(/^## Exact rules\n/m)
      .map((markdown, i) => ({ path: i === 0 ? path : `${path}#exact-rules`, markdown })),
  )
  .filter(({ markdown }) => markdown.includes("```console\n"));

const setupPage = readPage("docs/start/open-a-shop.md");
const itemsCsv = present(/^```csv\n(.*?)^```/ms.exec(setupPage)?.[1], "the shop's items");
const apiFunction = present(/^api\(\) \{.*?^\}/ms.exec(setupPage)?.[0], "the function `api`");
const secretPattern = /bzk_[\w-]{20,}/;

/**
 * Makes the packages `bazaar` and `bazaar-client` resolve to the sources for programs in `folder`. JavaScript files
 * re-export the sources, because Node does not run TypeScript inside `node_modules`.
 */
export function linkPackages(folder: string): void {
  const client = { ".": "client" };
  const packages = { bazaar: { ...client, "./testing": "test-market" }, "bazaar-client": client };
  for (const [name, entries] of Object.entries(packages)) {
    const linked = join(folder, "node_modules", name);
    mkdirSync(linked, { recursive: true });
    const exports: Record<string, string> = {};
    for (const [entry, source] of Object.entries(entries)) {
      exports[entry] = `./${source}.js`;
      const url = new URL(`../../src/${source}/index.ts`, import.meta.url);
      writeFileSync(join(linked, `${source}.js`), `export * from ${JSON.stringify(url)};\n`);
    }
    writeFileSync(join(linked, "package.json"), JSON.stringify({ type: "module", exports }));
  }
}

/**
 * Starts the shop from the test market's entry point `main`, imports the CSV text `items` unless it is empty, and writes
 * the shop's keys to the shell script `.variables`. The result's `token` is the admin key.
 */
export async function openShop(
  terminal: Terminal,
  {
    main = join(root, "src/test-market/main.ts"),
    items = itemsCsv,
  }: { main?: string; items?: string | undefined },
): Promise<RunningCommand & { readonly url: string; readonly token: string }> {
  writeShop(terminal.directory, { name: "My shop", currency: "EUR", ships: true });
  const shop = await terminal.startMarket(
    `TEST_MARKET_DIRECTORY="$PWD/data" exec node '${main}' up --config bazaar.json --office --standalone --port 0`,
  );
  const token = await eventually("the admin key", () => secretPattern.exec(shop.said.stdout)?.[0]);
  if (items !== "") {
    const client = new BazaarClient({ url: shop.url, token });
    assert.equal((await client.importItems(items).finally(() => client.close())).kind, "imported");
  }
  const body = { name: "web", scopes: ["checkout"] };
  const { secret } = dataOf(await call(`${shop.url}/keys`, { token, method: "POST", body }));
  writeFileSync(join(terminal.directory, ".variables"), `export KEY=${token} CHECKOUT_KEY=${secret}\n`);
  return { ...shop, token };
}

/** Moves the clock of a shop from `openShop` forward. */
export async function advanceClock({ child, said }: RunningCommand, seconds: string): Promise<void> {
  const start = said.stdout.length;
  child.stdin?.write(`${seconds}\n`);
  await eventually("the clock to advance", () => said.stdout.includes('"advanced"', start), 120_000);
}

/** What a reader would copy from an output: a key's secret, or else the first id or ticket. */
function valueToCopy(output: string): string {
  return secretPattern.exec(output)?.[0] ?? /"(?:id|ticket)": ?"?([^",}]+)/.exec(output)?.[1] ?? "";
}

/**
 * Runs a page's examples, and returns a report for each command whose output differs from the page. Two commands are
 * special: `NAME=…` copies a value from the previous output, and `sleep N` moves the market's clock without waiting.
 * `installedModules` is a `node_modules` folder whose packages are used instead of the sources.
 */
export async function runGuide(markdown: string, installedModules?: string): Promise<readonly string[]> {
  const steps = parseGuideSteps(markdown);
  const terminal = new Terminal("empty");
  try {
    if (installedModules === undefined) linkPackages(terminal.directory);
    else symlinkSync(installedModules, join(terminal.directory, "node_modules"));
    const [program, main] =
      installedModules === undefined
        ? [root, "src/test-market/main.ts"]
        : [join(installedModules, "bazaar"), "dist/src/test-market/main.js"];
    const shop = await openShop(terminal, { main: join(program, main) });
    const withShopUrl = (text: string): string => text.replaceAll("http://127.0.0.1:8000", shop.url);
    // Each command gets its own shell, so a file carries the variables from one to the next.
    const prelude = `exec 2>&1 </dev/null; set -a; . ./.variables; unset NODE_TEST_CONTEXT
      bazaar() { node '${join(program, "bin/bazaar.mjs")}' "$@"; }
      ${apiFunction}`;
    const mismatches: string[] = [];
    let lastOutput = "";
    for (const step of steps) {
      if (step.kind === "file") {
        writeFileSync(join(terminal.directory, step.name), withShopUrl(step.text));
        continue;
      }
      const seconds = /^sleep (\d+)$/.exec(step.command)?.[1];
      const command = step.command
        .replace(/(?<=^(?:export )?\w+=)(?:bzk_)?…$/, `'${valueToCopy(lastOutput)}'`)
        .replaceAll("npx --no-install bazaar", "bazaar");
      let output = "";
      if (seconds !== undefined) await advanceClock(shop, seconds);
      else output = await terminal.run(withShopUrl(`${prelude}\n${command}\nexport -p > .variables`));
      if (!showsOutput(withShopUrl(step.shown), output))
        mismatches.push(`$ ${step.command}\nThe page shows:\n${step.shown}\nThe real output is:\n${output}`);
      lastOutput = output || lastOutput;
    }
    return mismatches;
  } finally {
    terminal.close();
  }
}
