/**
 * Sends random write requests of every kind to a real market. Repeating each with its idempotency key must return the
 * first reply. Then every tool that reads the log or the database (`log show`, the console, export, backup) must handle
 * that history.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { renameSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { type Answer, call, type HttpRequestOptions } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { testSeed } from "../../../scripts/test-seed.ts";
import type { Command } from "../../../src/app/schema.ts";
import { integerBetween, seededRandom } from "../../../src/lib/random.ts";
import { isFullDepth, registerCleanup, runSuccessfully, startMarket } from "../market.test-support.ts";

type WriteRequest = HttpRequestOptions & { readonly path: string };

/**
 * The kinds of command that this test's log must contain. The other kinds are hard to provoke: they need a large
 * market, an upgrade or 500 expired hold lines.
 */
const expectedCommandKinds: readonly Command["kind"][] = [
  "found",
  "open-session",
  "acknowledge",
  "tick",
  "place",
  "cancel",
  "return-units",
  "add-item",
  "change-item",
  "edit-item",
  "hold",
  "confirm-hold",
  "release-hold",
  "extend-hold",
  "stage-import",
  "commit-import",
  "apply-import",
  "add-webhook",
  "remove-webhook",
  "resume-webhook",
  "rotate-webhook",
  "report-webhooks",
  "forget-customer",
  "add-key",
  "change-key",
  "set-access",
  "start-access",
];

const erasedCustomer = "erased@example.org";

/**
 * Creates a random request generator for each kind of write. They reuse ids from earlier replies, so many requests are
 * refused.
 */
function createRequestGenerators(seed: number, receiver: string) {
  const random = seededRandom(seed);
  const pick = <T>(values: readonly T[]): T => values[integerBetween(random, 0, values.length - 1)] as T;
  const known = { orders: [0], holds: ["0".repeat(32)], webhooks: [1] };
  const recent = <T>(values: readonly T[]): T => pick(values.slice(-3));
  const name = (): string => pick(["FishCo", "BoarCo", "New 1", "Nothing"]);
  const line = () => ({ name: pick(["FishCo", "BoarCo"]), quantity: pick([2, 2, 3, 5_000]) });
  const basket = () => ({
    ...pick([line(), { lines: [line(), line()] }]),
    customer: pick([erasedCustomer, "Erased@example.org ", "Ann"]),
    reference: pick(["basket 1", "basket 2"]),
  });
  const draws: readonly (() => WriteRequest)[] = [
    () => ({ path: "/orders", body: basket() }),
    () => ({ path: "/orders/batch", body: { orders: [basket(), { ...line(), type: "sell" }] } }),
    () => ({
      path: `/orders/${recent(known.orders)}/return`,
      body: {
        lines: [{ line: 0, quantity: 1 }],
        restock: pick([true, false]),
        ...pick([{}, { note: "too small" }]),
      },
    }),
    () => ({ path: `/orders/${recent(known.orders)}/cancel`, body: {} }),
    () => ({ path: "/holds", body: basket() }),
    () => ({ path: `/holds/${recent(known.holds)}`, method: "PATCH", body: { expiresIn: pick([1, 700]) } }),
    () => ({ path: `/holds/${recent(known.holds)}/confirm`, body: pick([{}, { reference: "payment" }]) }),
    () => ({ path: "/holds", body: basket() }),
    () => ({ path: `/holds/${recent(known.holds)}`, method: "DELETE" }),
    () => ({ path: "/stocks", body: { name: pick(["New 1", "New 2"]), priceMinor: 100, quantity: 5 } }),
    () => ({ path: `/stocks/${name()}`, method: "PATCH", body: { priceMinor: pick([100, 250]) } }),
    () => ({
      path: `/stocks/${name()}`,
      method: "PATCH",
      body: { maxPerCustomer: pick([20, null]), unit: "box" },
    }),
    () => ({ path: "/webhooks", body: { url: receiver } }),
    () => ({ path: `/webhooks/${recent(known.webhooks)}/resume`, body: {} }),
    () => ({ path: `/webhooks/${recent(known.webhooks)}/rotate`, body: {} }),
    () => ({ path: `/webhooks/${pick(known.webhooks.slice(0, 2))}`, method: "DELETE" }),
  ];
  const learn = ({ path }: WriteRequest, { body }: Answer): void => {
    const { data } = JSON.parse(body);
    if (typeof data?.number === "number") known.orders.push(data.number);
    if (data !== undefined && path === "/holds") known.holds.push(data.id);
    if (data !== undefined && path === "/webhooks") known.webhooks.push(data.id);
  };
  return { draws, learn };
}

/** Computes what a stored reply must look like after the customer has been erased. */
function replyAfterErasure(body: string): unknown {
  return JSON.parse(body, (_, value) => {
    if (!/erased@/i.test(value?.customer ?? "")) return value;
    const { customer: __, reference: ___, ...others } = value;
    if (others.holdReference === undefined) return others;
    // If erasing removed the order's last optional detail, the API shows the order in a short form. That form omits
    // `grandTotalMinor` and `refundedMinor` when they have their default values.
    const { holdReference: ____, grandTotalMinor, refundedMinor, ...plain } = others;
    return refundedMinor === 0 && grandTotalMinor === plain.totalMinor
      ? plain
      : { ...plain, grandTotalMinor, refundedMinor };
  });
}

async function exportAllTables(market: Market): Promise<readonly string[]> {
  // Export sequentially, because a front-end refuses a third export at the same time.
  const tables = [];
  for (const table of ["items", "orders", "movements", "order-1"])
    tables.push(await market.run("export", table));
  for (const { code, stderr } of tables) assert.equal(code, 0, stderr);
  // Exported items include their market's id, which a restore changes.
  return tables.map(({ stdout }) => stdout.replaceAll(/,v1:\w+:/g, ",v1:"));
}

test(`random writes of every kind do not break retries, \`log show\`, the console, exports or backups (seed ${testSeed})`, async (t) => {
  const receiver = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
  await once(receiver, "listening");
  registerCleanup(t, () => receiver.close());
  const options = { standalone: true, words: ["--allow-private-webhooks", "--access", "open"] };
  const market = await startMarket(t, options);
  const { draws, learn } = createRequestGenerators(
    testSeed,
    `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`,
  );
  const sent: { readonly change: WriteRequest; readonly first: Answer }[] = [];
  const send = ({ path, ...request }: WriteRequest): Promise<Answer> => call(`${market.url}${path}`, request);
  for (let round = 0; round < 12; round++) {
    for (const draw of draws) {
      const change = { ...draw(), key: `key-${sent.length}` };
      const first = await send(change);
      learn(change, first);
      sent.push({ change, first });
    }
  }
  // Order without an idempotency key. The front-end then logs an `acknowledge` command to discard the stored reply, so
  // the log has that kind of command too. Then return part of the order and cancel it.
  const { number } = JSON.parse(
    (await send({ path: "/orders", body: { name: "MenhirCo", quantity: 2 } })).body,
  ).data;
  await send({ path: `/orders/${number}/return`, body: { lines: [{ line: 0, quantity: 1 }] } });
  await send({ path: `/orders/${number}/cancel`, body: {} });
  assert.equal(
    (
      await send({
        path: "/stocks/import?similar=new",
        text: "name,sku,price,quantity\nTea,T,2,9\n",
        type: "text/csv",
      })
    ).status,
    200,
  );

  const { id: key } = JSON.parse(
    (await market.run("key", "add", "web", "--scope", "checkout", "--json")).stdout,
  );
  await Promise.all([
    runSuccessfully(market, "key", "revoke", `${key}`),
    runSuccessfully(market, "access", "--units-per-buyer", "4"),
  ]);

  const assertRepeated = async (expected: (body: string) => unknown): Promise<void> => {
    for (const { change, first } of sent) {
      const what = JSON.stringify(change);
      const { id, expiresAt } = JSON.parse(first.body).data ?? {};
      const isHold = change.path.startsWith("/holds") && expiresAt !== undefined;
      const readHold = async () =>
        isHold ? (await send({ path: `/holds/${id}`, method: "GET" })).body : undefined;
      // A hold may expire at any moment, so it must be the same before and after the repeat.
      const { again, current } = await eventually("a repeat while its hold stays the same", async () => {
        const [current, again] = [await readHold(), await send(change)];
        return current === (await readHold()) && { again, current };
      });
      const body = current === undefined ? expected(first.body) : JSON.parse(current);
      assert.deepEqual([again.status, JSON.parse(again.body)], [first.status, body], what);
      assert.equal(again.headers.get("bazaar-position"), first.headers.get("bazaar-position"), what);
    }
  };

  await t.test(
    "each retried write gets its original reply, or its current hold, even after all later writes",
    () => assertRepeated(JSON.parse),
  );

  await t.test(
    "after a customer is erased, replies to retried requests omit the customer's name, however it was capitalised",
    async () => {
      assert.ok(sent.some(({ first }) => first.body.includes("Erased@")));
      await runSuccessfully(market, "forget-customer", erasedCustomer, "--force");
      await assertRepeated(replyAfterErasure);
    },
  );

  await t.test("`log show` prints every kind of command with its outcome", async () => {
    await eventually("every kind of command in the log", async () => {
      const { code, stdout, stderr } = await market.run(
        "log",
        "show",
        "order-1",
        "--json",
        "--limit",
        "100000",
      );
      assert.equal(code, 0, stderr);
      const commands = stdout
        .trimEnd()
        .split("\n")
        .flatMap((line) => JSON.parse(line).commands);
      assert.deepEqual(
        commands.filter(({ outcome }) => outcome === null),
        [],
      );
      return expectedCommandKinds.every((kind) => commands.some(({ command }) => command.kind === kind));
    });
    const { code, stdout } = await market.run("log", "show", "order-1", "--limit", "100000");
    assert.equal(code, 0);
    assert.doesNotMatch(stdout, /undefined|\[object|NaN/);
  });

  await t.test(
    "the console can trace a cancelled order, and can export the market's history as a recording",
    async () => {
      const [, address, token] = await eventually(
        "the console",
        () => /^console +(\S+)#(\S+)/m.exec(market.supervisorOutput) ?? undefined,
      );
      const ask = async (path: string) => {
        const { status, body } = await call(`${address}api/${path}`, { token: token ?? "" });
        assert.equal(status, 200, body);
        return JSON.parse(body);
      };
      const { entry, cancelled } = await ask(`trace/${number}`);
      assert.ok(cancelled.index > entry.index);
      const { events, counts } = await ask("recording");
      assert.ok(events.length > 0 && counts.length === events.length);
    },
  );

  await t.test(
    "a market restored from a backup exports the same items, orders and stock movements as the original",
    async () => {
      const before = await exportAllTables(market);
      assert.doesNotMatch(before.join(), /erased@/i);
      await runSuccessfully(market, "backup", market.file("running.backup"));
      await market.stop();
      await runSuccessfully(market, "backup", market.file("stopped.backup"), "--from", "order-1");
      for (const file of (isFullDepth ? ["running", "stopped"] : ["stopped"]).map((name) =>
        market.file(`${name}.backup`),
      )) {
        assert.equal((await bazaar("restore", file, "--data", `${file}.restored`)).code, 0);
        const restored = await startMarket(t, {
          ...options,
          prepare: (data) => renameSync(`${file}.restored`, data),
        });
        assert.deepEqual(await exportAllTables(restored), before);
        assert.equal(await restored.findReplicaDifferences("--deep"), "");
        await restored.stop();
      }
    },
  );
});
