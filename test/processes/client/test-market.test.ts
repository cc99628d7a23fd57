/** Tests `startMarket` from `bazaar/testing`. package.test.ts runs the manual's example from the installed package. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import { BazaarClient, signBuyerToken } from "../../../src/client/index.ts";
import { poll } from "../../../src/lib/waiting.ts";
import { shopDefaults } from "../../../src/market/definition/definition.ts";
import { startMarket } from "../../../src/test-market/index.ts";

const directory = mkdtempSync(join(tmpdir(), "shop-"));
process.env.TMPDIR = directory;
// `startMarket` must ignore the caller's BAZAAR_* variables. This one would make its standalone market fail to start.
process.env.BAZAAR_ORDERS = "3";
after(() => rmSync(directory, { recursive: true }));

const hourMs = 3_600_000;
const mug = { name: "Mug", priceMinor: 1200, quantity: 2_000 };

test("a test market's `advanceTime` expires holds and makes scheduled items available, but leaves buyers' tokens valid", async (t) => {
  const availableFrom = new Date(Date.now() + 24 * hourMs).toISOString();
  const cups = Array.from({ length: 50 }, (_, i) => ({ ...mug, name: `Cup ${i}` }));
  await using market = await startMarket({
    items: [{ ...mug, availableFrom }, ...cups],
    flags: ["--access", "shop"],
  });
  const { client, url } = market;
  const token = await signBuyerToken({ secret: market.adminKey, customer: "ada" });
  const buyer = new BazaarClient({ url, token });
  t.after(() => buyer.close());
  const cupsLeft = async (): Promise<number | false> => {
    const result = await client.item("Cup 0");
    return result.kind === "found" && result.item.quantity;
  };

  // These holds have so many lines that expiring them takes several commands.
  const lines = cups.map(({ name }) => ({ name, quantity: 1 }));
  await Promise.all(Array.from({ length: 100 }, () => client.hold({ lines, expiresIn: 3_600 })));
  await client.hold({ lines, expiresIn: 4_000 });
  assert.equal(await cupsLeft(), 1_899);
  await market.advanceTime(hourMs);
  assert.equal(await cupsLeft(), 1_999);

  assert.equal((await buyer.hold({ name: "Mug", quantity: 1 })).kind, "refused");
  await Promise.all([market.advanceTime(12 * hourMs), market.advanceTime(11 * hourMs)]);
  assert.equal((await buyer.hold({ name: "Mug", quantity: 1 })).kind, "held");
  for (const ms of [-1, Number.NaN, Date.now()]) await assert.rejects(market.advanceTime(ms), RangeError);

  await Promise.all([assert.rejects(market.advanceTime(900 * hourMs), /was stopped/), market.stop()]);
  await assert.rejects(market.advanceTime(1), /was stopped/);
  assert.deepEqual(readdirSync(directory), []);
});

async function defaultsOf(options: Parameters<typeof startMarket>[0]) {
  await using market = await startMarket(options);
  const read = async (path: string) =>
    JSON.parse((await call(`${market.url}/${path}`, { token: market.adminKey })).body).data;
  const { kind, hideSalesFigures = false } = await read("access");
  return { access: kind, hideSalesFigures, itemDefaults: await read("item-defaults") };
}

test("a test market has only the defaults that it is given, and the manual's options give it a shop's", async () => {
  const plain = { access: "open", hideSalesFigures: false, itemDefaults: { requiresShipping: false } };
  assert.deepEqual(await defaultsOf({}), plain);
  const itemDefaults = { requiresShipping: true };
  assert.deepEqual(await defaultsOf({ market: { itemDefaults } }), { ...plain, itemDefaults });

  const page = readFileSync(new URL("../../../docs/build/test-your-shop.md", import.meta.url), "utf8");
  assert.deepEqual(await defaultsOf(JSON.parse(/```json\n([^`]+)/.exec(page)?.[1] ?? "")), shopDefaults);
});

test("`startMarket` rejects with the reason if the market cannot start, and leaves no files", async () => {
  await assert.rejects(startMarket({ items: [{ ...mug, quantity: -1 }] }), /exited with 2.*quantity/s);
  assert.deepEqual(readdirSync(directory), []);
});

test("`startMarket` works without options, and `stop()` rejects if the market has crashed", async (t) => {
  const market = await startMarket();
  t.after(() => market.stop().catch(() => undefined));
  await market.client.addItem(mug);
  assert.equal((await market.client.order({ name: "Mug", quantity: 1 })).kind, "placed");
  const { body } = await call(`${market.url}/cluster`, { token: market.adminKey });
  process.kill(JSON.parse(body).data.processes[0].pid, "SIGKILL");
  await assert.rejects(market.stop(), /exited with SIGKILL/);
  assert.deepEqual(readdirSync(directory), []);
});

test("a test market stops and deletes its data when the process that started it is killed", async () => {
  const program = `import { startMarket } from "${import.meta.resolve("../../../src/test-market/index.ts")}";
    await startMarket({ items: [${JSON.stringify(mug)}] });
    process.kill(process.pid, "SIGKILL");`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program], { stdio: "inherit" });
  assert.deepEqual(await once(child, "exit"), [null, "SIGKILL"]);
  const files = async (): Promise<string[]> => readdirSync(directory);
  assert.deepEqual(await poll({ withinMs: 60_000, everyMs: 20 }, files, ({ length }) => length === 0), []);
});
