/** The commands of docs/open-a-shop.md, typed as they are written there. Only the port is another, so that it is free. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf } from "../../lab/harness/http.ts";
import { root, Terminal } from "./terminal.test-support.ts";

test("the guide leads to a closed market with a paid order", async (t) => {
  const page = readFileSync(join(root, "docs/open-a-shop.md"), "utf8");
  const [first = "", keys, hold, confirm, stranger] = Array.from(
    page.matchAll(/^```sh\n(.*?)\n```/gms),
    ([, block]) => block,
  );
  const [describe, start] = first.split("\n");
  const terminal = new Terminal("project", "data-shop");
  t.after(() => terminal.close());
  await terminal.run(describe);
  const { url } = await terminal.start(`${start} --port 0`);
  const [token = "", key] = (await terminal.run(keys)).match(/bzk_[\w-]{20,}/g) ?? [];
  const send = async (command = "", id = "") =>
    JSON.parse(await terminal.run(`KEY=${key} HOLD=${id}\n${command.replace("http://127.0.0.1:8000", url)}`));
  assert.equal((await send(confirm, (await send(hold)).data.id)).data.number, 0);
  assert.equal((await send(stranger)).error.code, 401);
  const from = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
  const { total } = dataOf(await call(`${url}/reports/sales?from=${from}`, { token }));
  assert.partialDeepStrictEqual(total, { revenueMinor: 2_500, orders: 1 });
});
