/** Runs the commands in docs/start/open-a-shop.md exactly as written, except that the market listens on a free port. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { parseGuideSteps } from "../guide-steps.test-support.ts";
import { root, signalProcessGroup, Terminal } from "../terminal.test-support.ts";

test("following docs/start/open-a-shop.md produces a paid order on a market that refuses anonymous orders", async (t) => {
  const page = readFileSync(join(root, "docs/start/open-a-shop.md"), "utf8");
  const [first = "", keys, variables = ""] = Array.from(
    page.matchAll(/^```sh\n(.*?)\n```/gms),
    ([, block]) => block,
  );
  const [alias, init, enter, up] = first.split("\n");
  const start = `${alias}\n${enter}\n${up}`;
  const [items, hold, , confirm] = parseGuideSteps(page);
  assert(items?.kind === "file" && hold?.kind === "command" && confirm?.kind === "command");
  const terminal = new Terminal("project", "my-shop/data");
  t.after(() => terminal.close());
  assert.match(await terminal.run(`${alias}\n${init}`), / up --config my-shop\/bazaar\.json --office\n$/);
  const { url, said, child } = await terminal.startMarket(`${start} --port 0`);
  assert.ok(said.stdout.includes(`office      ${url}/office\n`), said.stdout);
  writeFileSync(join(terminal.directory, "my-shop", items.name), items.text);
  const [token = "", key = ""] =
    (said.stdout + (await terminal.run(`${enter}\n${keys}`))).match(/bzk_[\w-]{20,}/g) ?? [];
  // The order is taken with the checkout key, to show that a shop's server needs no more than that.
  const prelude = variables.replaceAll("bzk_…", key).replace("http://127.0.0.1:8000", url);
  const send = async ({ command }: { readonly command: string }, id = "") =>
    JSON.parse(await terminal.run(`${prelude}\nHOLD=${id}\n${command}`));
  const { id } = (await send(hold)).data;
  assert.equal((await send(confirm, id)).data.number, 0);
  assert.equal((await send(confirm, id)).data.number, 0, "a repeated payment gets the same order");
  const stranger = await call(`${url}/orders`, { method: "POST", body: { name: "Mug", quantity: 1 } });
  assert.equal(stranger.status, 401);
  const from = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
  const { total } = dataOf(await call(`${url}/reports/sales?from=${from}`, { token }));
  assert.partialDeepStrictEqual(total, { revenueMinor: 2_500, orders: 1 });
  const mug = dataOf(await call(`${url}/items/Mug`, { token }));
  assert.partialDeepStrictEqual(mug, { volume: 2, committed: 2, coversBundles: true });
  const shown = dataOf(await call(`${url}/items/Mug`));
  assert.deepEqual([shown.quantity, shown.volume], [18, undefined]);
  assert.match(
    (await bazaar("doctor", "--data", terminal.data)).stdout,
    /^notice +archive: .* shares a disk/m,
  );

  await t.test(
    "restarting the new shop keeps its changed settings, and creates no second admin key",
    async () => {
      dataOf(await call(`${url}/item-defaults`, { token, method: "PATCH", body: { coversBundles: false } }));
      dataOf(
        await call(`${url}/access`, {
          token,
          method: "PATCH",
          body: { kind: "private", hideSalesFigures: false },
        }),
      );
      signalProcessGroup(child, "SIGINT");
      await once(child, "close");
      assert.notDeepEqual(readdirSync(join(terminal.directory, "my-shop/archive")), []);
      const again = await terminal.startMarket(`${start} --port 0 --catalogs 0`);
      assert.match(again.said.stdout, /^key +use yours/m);
      const defaults = dataOf(await call(`${again.url}/item-defaults`, { token }));
      assert.deepEqual(defaults, { requiresShipping: true, saleUnitsPerBuyer: 2 });
      const { kind, hideSalesFigures } = dataOf(await call(`${again.url}/access`, { token }));
      assert.deepEqual([kind, hideSalesFigures], ["private", undefined]);
    },
  );
});
