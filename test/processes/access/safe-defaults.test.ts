/** A market of one's own, started without `init` and without optional flags. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { bazaarScriptPath } from "../../../lab/harness/processes.ts";
import { present } from "../../../src/lib/assert.ts";
import { backdateArchive } from "../archive.test-support.ts";
import { ShopFolder } from "../shop-folder.test-support.ts";

const up = "bazaar up --standalone --market own.json";
const publicHost = "--host 0.0.0.0";

function folderWith(t: TestContext, items: readonly object[]): ShopFolder {
  const folder = new ShopFolder(t);
  folder.install(bazaarScriptPath);
  writeFileSync(
    join(folder.directory, "own.json"),
    JSON.stringify({ name: "own", resource: "products", items }),
  );
  return folder;
}

async function send(folder: ShopFolder, request: string, body?: object | string, key?: string) {
  const [method = "", path] = request.split(" ");
  const response = await fetch(folder.url + path, {
    method,
    headers: {
      "Content-Type": typeof body === "string" ? "text/csv" : "application/json",
      ...(key && { Authorization: `Bearer ${key}` }),
    },
    body: typeof body === "object" ? JSON.stringify(body) : (body ?? null),
  });
  const { data, error } = (await response.json()) as {
    data: Record<string, unknown>;
    error?: { reason: string };
  };
  return { status: response.status, data, reason: error?.reason };
}

const mug = { name: "Mug", price: 12.5, quantity: 20 };
const orderAsStranger = async (folder: ShopFolder): Promise<number> =>
  (await send(folder, "POST /orders", { name: "Mug", quantity: 1 })).status;

test("a market from a file of one's own has all the defaults of a shop", async (t) => {
  const folder = folderWith(t, [
    mug,
    { name: "Secret", price: 1, quantity: 5, hidden: true },
    { name: "Print", price: 9, quantity: 20, maxPerOrder: 1, availableFrom: "2999-01-01T00:00:00Z" },
    { name: "Framed print", price: 19, uses: [{ name: "Print", units: 1 }] },
    { name: "Vase", price: 30, quantity: 4 },
  ]);
  assert.match(
    await folder.run(`${up} ${publicHost}`),
    /^defaults +requiresShipping: true, coversBundles: true, saleUnitsPerBuyer: 2, hideSalesFigures: true /m,
  );
  const key = present(/bzk_\S+/.exec(await folder.run("bazaar key add owner --scope admin"))?.[0], "a key");
  const asOwner = (request: string, body?: object | string) => send(folder, request, body, key);
  assert.equal((await asOwner("POST /orders", { name: "Mug", quantity: 2, customer: "ada" })).status, 200);

  assert.equal(await orderAsStranger(folder), 401);
  for (const request of ["GET /orders/0", "GET /orders", "PATCH /products/Mug"])
    assert.equal(
      (await send(folder, request, request.startsWith("GET") ? undefined : { price: 0.01 })).status,
      401,
    );
  assert.equal((await send(folder, "GET /products/Secret")).status, 404);
  const { data: shown } = await send(folder, "GET /products/Mug");
  assert.deepEqual([shown.quantity, shown.volume, shown.unitsSold], [18, undefined, undefined]);

  writeFileSync(join(folder.directory, "count.csv"), "name,counted\nMug,20\n");
  await folder.run("bazaar count count.csv");
  assert.equal((await asOwner("GET /products/Mug")).data.quantity, 18);

  assert.equal((await asOwner("POST /orders", { name: "Framed print", quantity: 20 })).status, 409);
  assert.equal((await asOwner("GET /products/Print")).data.quantity, 20);
  assert.equal((await asOwner("POST /sales", { name: "drop", items: ["Vase"] })).data.unitsPerBuyer, 2);

  await folder.run("bazaar access private", "bazaar down", `${up} --min-access shop`);
  assert.equal((await send(folder, "GET /products/Mug")).status, 401);
});

test("a new market that is open on request stays open, and a sample needs no key", async (t) => {
  const folder = folderWith(t, [mug]);
  await folder.run(`${up} --access open`, "bazaar down", `${up} ${publicHost}`);
  assert.equal(await orderAsStranger(folder), 200);
  await folder.run("bazaar down", `bazaar up --standalone --data sample ${publicHost}`);
  assert.equal((await send(folder, "POST /orders", { name: "FishCo", quantity: 1 })).status, 200);
});

/** A dialect's market is created without a shop's defaults, and so has the definition that release 1.0 stored. */
async function folderWithOlderMarket(t: TestContext): Promise<ShopFolder> {
  const folder = folderWith(t, [mug]);
  await folder.run(`${up} --dialect toystore --archive archive`);
  await folder.run("bazaar archive copy", "bazaar backup own.bak", "bazaar down");
  return folder;
}

const snapshotOf = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, encoding: "utf8" }).map(
    (name) => `${name} ${statSync(join(directory, name)).mtimeMs}`,
  );

test("an older open market keeps its defaults, and other machines reach it only after its operator has chosen", async (t) => {
  const folder = await folderWithOlderMarket(t);
  const data = join(folder.directory, "data");
  async function expectQuestion(flags = ""): Promise<void> {
    const { code, stderr } = await folder.attempt(`timeout 60 ${up} ${publicHost} ${flags}`);
    assert.equal(code, 2, stderr);
    assert.match(stderr, /--access shop.*--access open/s);
  }
  const before = snapshotOf(data);
  await expectQuestion();
  assert.deepEqual(snapshotOf(data), before);

  renameSync(data, `${data}-first`);
  backdateArchive(join(folder.directory, "archive"));
  await expectQuestion("--archive archive --auto-restore");
  await folder.run(`${up} --archive archive --auto-restore`);
  assert.equal(await orderAsStranger(folder), 200);
  const { data: item } = await send(folder, "GET /products/Mug");
  assert.deepEqual([item.volume, item.requiresShipping, item.coversBundles], [1, undefined, undefined]);
  await folder.run("bazaar down", `${up} --access open`, "bazaar down", `${up} ${publicHost}`);
  assert.equal(await orderAsStranger(folder), 200);

  await folder.run("bazaar backup open.bak", "bazaar access shop", "bazaar backup shop.bak", "bazaar down");
  for (const [backup, status] of [
    ["open", 200],
    ["shop", 401],
  ] as const) {
    await folder.run(`bazaar restore ${backup}.bak --data ${backup}`, `${up} ${publicHost} --data ${backup}`);
    assert.equal(await orderAsStranger(folder), status);
  }
  await folder.run("bazaar restore own.bak --data unanswered");
  await expectQuestion("--data unanswered");
});

test("no file of deploy/ sets the access again at each start", () => {
  const deploy = new URL("../../../deploy/", import.meta.url);
  for (const name of readdirSync(deploy, { recursive: true, encoding: "utf8" }))
    if (statSync(new URL(name, deploy)).isFile())
      assert.doesNotMatch(readFileSync(new URL(name, deploy), "utf8"), /--access\b|BAZAAR_ACCESS\b/, name);
});
