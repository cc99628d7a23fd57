/** Tests `bazaar sale` and `bazaar rehearse`. All tests share one market. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { hash } from "node:crypto";
import { globSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { bazaar, bazaarScriptPath, collectOutput, waitForExit } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import type { RehearsalReport } from "../../../lab/rehearse/report.ts";
import { formatRehearsal } from "../../../lab/rehearse/report-text.ts";
import { runSuccessfully, shareMarket, temporaryDirectory } from "../market.test-support.ts";

const tomorrow = new Date(Date.now() + 86_400_000).toISOString();
const shoeVariant = (size: string) => ({
  name: `Air ${size}`,
  product: "Air",
  options: { size },
  priceMinor: 12_000,
  quantity: 8,
});
const market = shareMarket({
  standalone: true,
  definition: {
    ...{ name: "shoes", resource: "shoes", currency: "EUR", sides: ["buy"] },
    items: [shoeVariant("42"), shoeVariant("43"), { name: "Laces", priceMinor: 300, quantity: 5 }],
  },
});

async function runSaleCommand(...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await market().run("sale", ...words);
  assert.equal(code, 0, stderr);
  return stdout;
}

test("`bazaar sale` can create, show, pause, resume, end and list a sale", async () => {
  assert.equal(await runSaleCommand("list"), "no sales\n");
  const created = await runSaleCommand("create", "laces/2", "--item", "Laces", "--admission-seconds", "30");
  assert.match(
    created,
    /^sale laces\/2 is open: .*\nitems +Laces\n[\s\S]*for 30 s each[\s\S]*seed hash +[0-9a-f]{64}\n/,
  );
  assert.match(await runSaleCommand("show", "laces/2"), /^units +5 available, 0 held$/m);
  // The sale has a shop's default limit per buyer, so `doctor` finds nothing wrong with it.
  assert.match((await market().run("doctor")).stdout, /^ok +.*\bsales\b/m);
  assert.match(await runSaleCommand("pace", "laces/2", "--pacing", "total"), /^pacing +by the total stock$/m);
  assert.match(await runSaleCommand("pause", "laces/2"), /^sale laces\/2 is paused/);
  assert.equal(JSON.parse(await runSaleCommand("resume", "laces/2", "--json")).status, "open");
  assert.match(await runSaleCommand("end", "laces/2"), /^sale laces\/2 is ended/);
  assert.match(await runSaleCommand("list"), /^STATUS .* NAME\nended .* laces\/2\n$/);
});

test("`bazaar sale` and `bazaar rehearse` refuse invalid arguments, and say how to correct them", async (t) => {
  const cases = [
    [["sale", "create", "drop"], 2, /--item NAME or --product NAME/],
    [["sale", "create", "drop", "--item", "Laces", "--opens-at", "9:00"], 2, /offset from UTC/],
    [["sale", "pause", "drop", "--item", "Laces"], 2, /apply only to `sale create`/],
    [["sale", "stop", "drop"], 2, /Usage/],
    [["sale", "create", "drop", "--item", "Cap", "--data", market().data], 1, /There is no item "Cap".\n$/],
    [["rehearse", "--data", temporaryDirectory(t)], 2, /no market in .* to copy[\s\S]*--market stocks/],
    [["rehearse", "--greedy", "0.7"], 2, /--greedy 0.7 and --leave 0.333 add up to more than 1/],
    [["rehearse", "--market", "stock"], 2, /Did you mean --market stocks/],
  ] as const;
  for (const [words, code, message] of cases) {
    const ran = await bazaar(...words);
    assert.match(ran.stderr, message);
    assert.equal(ran.code, code, ran.stderr);
  }
});

test("`bazaar rehearse` simulates a scheduled sale on a copy of the running market, and does not change the real one", async () => {
  const { url } = market();
  const realHold = dataOf(await call(`${url}/holds`, { body: { name: "Air 42", quantity: 2 } }));
  dataOf(
    await call(`${url}/product-groups/Air`, {
      method: "PATCH",
      body: { maxPerCustomer: 1, availableFrom: tomorrow },
    }),
  );
  await runSaleCommand(
    "create",
    "drop",
    "--product",
    "Air",
    "--opens-at",
    tomorrow,
    "--admission-seconds",
    "10",
  );
  const feed = async (): Promise<unknown> => dataOf(await call(`${url}/changes`));
  const before = await feed();

  const shares =
    "--greedy 0.1 --pay-late 0.15 --pay-twice 0.2 --pay-never 0.05 --waiting-list 0.5 --cancel 0.2";
  const words = `--buyers 200 --hold-seconds 2 --catalogs 0 --buyer-tokens --json ${shares}`;
  const { code, stdout, stderr } = await market().run("rehearse", ...words.split(" "));
  assert.equal(code, 0, stdout + stderr);
  const report = JSON.parse(stdout) as RehearsalReport;
  const text = formatRehearsal(report);
  assert.match(
    text,
    /^200 buyers for 16 units of 2 items, 2 front-ends, the leader killed, seed 1: 16 sold\n/,
  );
  assert.match(text, /^units +Air 42: 8 = 8 sold \+ 0 left\n +Air 43: 8 = 8 sold \+ 0 left$/m);
  assert.match(text, /\nverified: /);
  assert(report.ranks.greedy.buyers > 0 && report.log.commands > 0 && report.waitingList.offers > 0, text);
  assert(report.connections.peak >= 100, text);
  const limited = formatRehearsal({ ...report, ownLimits: { saturatedSeconds: 9, copyFilesMax: 448 } });
  assert.match(limited, /buyers were the bottleneck for 9 s.*limited to 448 open files/s);
  assert(Object.keys(report.cheats).length >= 3, text);

  assert.deepEqual(await feed(), before);
  assert.equal(dataOf(await call(`${url}/holds/${realHold.id}`)).status, "active");
});

test("`restore --check` lists the sale that a restore would pause, and the command that resumes it", async () => {
  const file = market().file("backup");
  await runSuccessfully(market(), "backup", file);
  assert.match((await bazaar("restore", file, "--check")).stdout, /^sales +drop; .*`sale resume NAME`$/m);
});

test("interrupting `bazaar rehearse` with Ctrl-C deletes its temporary files and leaves the market's data unchanged", async (t) => {
  await market().stop();
  const { data } = market();
  const contents = (): readonly string[] =>
    globSync("**", { cwd: data, withFileTypes: true })
      // Ignore the two side files that SQLite's readers create.
      .filter((file) => file.isFile() && !/-(shm|wal)$/.test(file.name))
      .map(({ parentPath, name }) => `${name} ${hash("sha256", readFileSync(join(parentPath, name)))}`);
  const before = contents();
  const temporary = temporaryDirectory(t);
  const words = [
    bazaarScriptPath,
    "rehearse",
    "--data",
    data,
    "--orders",
    "1",
    "--frontends",
    "1",
    "--catalogs",
    "0",
  ];
  const child = spawn(process.execPath, words, { env: { ...process.env, TMPDIR: temporary } });
  t.after(() => child.kill());
  const output = collectOutput(child);
  const ended = waitForExit(child);
  await eventually("the rehearsal to begin", () => /2,000 buyers for 16 units/.test(output.stderr), 60_000);
  child.kill("SIGINT");
  const { code, stderr } = await ended;
  assert.match(stderr, /was stopped/);
  assert.equal(code, 1);
  assert.deepEqual(readdirSync(temporary), []);
  assert.deepEqual(contents(), before);
});
