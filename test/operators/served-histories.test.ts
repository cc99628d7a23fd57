/** Tests the choices of `recover` that give up real sales: of another history, after a time, or of lost replicas. */
// Needs its own process, because it reuses store threads regardless of BAZAAR_TEST_DEPTH.

import assert from "node:assert/strict";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { test } from "node:test";
import { bazaar } from "../../lab/harness/processes.ts";
import { reuseStoreThreads } from "../../scripts/reuse-store-threads.ts";
import { named } from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import { accessSettingsOf } from "../../src/features/access/tables.ts";
import { webhooksTable } from "../../src/features/webhooks/tables.ts";
import { present } from "../../src/lib/assert.ts";
import type { CommandFailure } from "../../src/lib/command-line/command-failure.ts";
import { fullTest, longTest } from "../../src/lib/depth.test-support.ts";
import { orderNumber } from "../../src/lib/units.ts";
import { rowsOf } from "../../src/market/state/market.ts";
import { newOrderNumber } from "../../src/market/state/order-numbers.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import { decideStart } from "../../src/recovery/entrances/decide-start.ts";
import type { Choice } from "../../src/recovery/plan/choices.ts";
import { executeSql } from "../../src/storage/sqlite/databases.test-support.ts";
import { storeFile } from "../../src/storage/sqlite/file/damage.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { BoxOffice, nextDistinctTimeMs, seatsMarket } from "./box-office.ts";
import { droppedSeats, request, unrevokedKeys } from "./clients.ts";
import { findStartupRefusal, runRecover, runRestore } from "./commands.ts";
import { type DataDirectory, OperatorWorld } from "./world.ts";

reuseStoreThreads();

async function withOffice<Result>(
  path: string,
  use: (office: BoxOffice) => Promise<Result>,
): Promise<Result> {
  const office = await BoxOffice.open(path);
  try {
    return await use(office);
  } finally {
    await office.close();
  }
}

/** Commits without the archive, as a market does that cannot reach it. */
const commit = ({ path }: DataDirectory, ...commands: Command[]): Promise<void> =>
  withOffice(path, async (office) => {
    for (const command of commands) assert.ok(await office.commit(command), command.kind);
  });

const buy = (seat: number, customer: string): Command =>
  request("place", { side: "buy", shape: "single", lines: [named(`seat ${seat}`, 1)], customer });
const erase = (...orders: number[]): Command => ({
  kind: "forget-customer",
  customer: "ann",
  orders: orders.map(orderNumber),
  changes: [],
});
const refund = (order: number): Command => request("refund", { order, refundMinor: 100 });
const summarize = ({ action, served, keeps, loses }: Choice): string =>
  `${action}${served ? " served" : ""} +${keeps.orders} -${loses.orders}`;

const inspect = (path: string) =>
  withOffice(path, async (office) => {
    const { market, store } = office.state;
    const orders = (await store.ordersNumbered([0, 1, 2].map(orderNumber))).filter(
      (each) => each !== undefined,
    );
    return {
      customers: orders.map(({ order }) => order.customer ?? "").join(),
      refunded: orders
        .flatMap(({ order, events }) =>
          events?.some(({ kind }) => kind === "order-refunded") ? order.number : [],
        )
        .join(),
      keys: unrevokedKeys(office).length,
      urls: rowsOf(market, webhooksTable)
        .all()
        .map(({ url }) => url)
        .join(),
      access: accessSettingsOf(market).kind,
      next: newOrderNumber(market),
    };
  });

const fixtureDirectory = mkdtempSync(join(tmpdir(), "bazaar-test-"));
process.once("exit", () => rmSync(fixtureDirectory, { recursive: true, force: true }));

async function buildFixture() {
  const world = new OperatorWorld(join(fixtureDirectory, "world"));
  const market = world.addEmptyDirectory();
  await world.run(market, ["sold", "archive"]);
  await commit(market, buy(50, "ann"));
  await world.run(market, ["archive"]);
  const [key, webhook] = await withOffice(market.path, async (office) => [
    unrevokedKeys(office)[0]?.id,
    rowsOf(office.state.market, webhooksTable).all()[0]?.id,
  ]);
  return { key, webhook, resetWorld: world.save(join(fixtureDirectory, "saved")) };
}

const fixture = await buildFixture();

/** The market and its snapshot have a key, a webhook, and the orders 0 and 1. Order 1 is Ann's. */
function setUp() {
  const { key, webhook, resetWorld } = fixture;
  const world = resetWorld();
  const market = present(world.directories[0], "the market");
  const choose = async (data: string, summary: string, flags?: Parameters<typeof runRecover>[2]) => {
    const { choices, choose, said, text } = await runRecover(data, world.archive, flags);
    const choice = choices.find((each) => summarize(each) === summary);
    const path = (await choose(present(choice, `${summary} among ${choices.map(summarize)}`))) ?? data;
    assert.equal(await findStartupRefusal(path, world.archive), undefined);
    return { path, text, said: said.join("\n"), state: await inspect(path) };
  };
  const revoke = request("change-key", { key, status: "revoked" });
  const move = request("move-webhook", { webhook, url: "https://moved.example/" });
  return { world, market, snapshot: world.copy(market), choose, revoke, move, webhook };
}

test("a snapshot that gives up real sales skips their numbers, and repeats revocations and erasures", async () => {
  const { world, market, snapshot, choose, revoke, move } = setUp();
  await commit(market, revoke, move, erase(1), refund(0), buy(51, "bob"));
  await world.run(market, ["archive"]);
  const { path, state, text, said } = await choose(snapshot.path, "restore-log served +2 -1");
  assert.deepEqual(state, {
    customers: ",",
    refunded: "0",
    keys: 0,
    urls: "https://moved.example/",
    access: "open",
    next: 1_000_003,
  });
  assert.deepEqual(droppedSeats(path), ["seat 51"]);
  assert.match(
    text,
    /which served customers.*Continue from the log.\s+Choose this only if \S+ was a test copy/s,
  );
  assert.doesNotMatch(text, /mount that volume/);
  assert.doesNotMatch(said, /forked|may have their numbers|dropped-commands/);
});

for (const action of ["restore-log", "restore-archive"])
  longTest(
    `after a fork, ${action} applies the other side's changes only to what both sides have`,
    async () => {
      const { world, market, snapshot, choose, revoke, move } = setUp();
      const [kept, served] = action === "restore-log" ? [snapshot, market] : [market, snapshot];
      await commit(served, refund(0), buy(52, "ann"), refund(2), erase(1, 2), revoke, buy(53, "cy"));
      const addWebhook = request("add-webhook", { url: "https://new.example/" });
      await commit(
        kept,
        buy(51, "ann"),
        move,
        addWebhook,
        request("set-access", { changes: { kind: "shop" } }),
      );
      await world.run(market, ["archive"]);
      const { path, state, said } = await choose(snapshot.path, `${action} served +3 -2`);
      const urls = "https://moved.example/,https://new.example/";
      assert.deepEqual(state, {
        customers: ",,ann",
        refunded: "0",
        keys: 0,
        urls,
        access: "shop",
        next: 1_000_004,
      });
      assert.deepEqual(droppedSeats(path), ["seat 52", "seat 53"]);
      assert.match(said, /must read again after position.*from 2 to 2.*keeps its URL.*stricter kind/s);
    },
  );

longTest("a revocation alone lets the log count as a history that served customers", async () => {
  const { world, market, snapshot, choose, revoke } = setUp();
  await commit(market, buy(51, "bob"));
  await world.run(market, ["archive"]);
  await commit(snapshot, revoke);
  assert.equal((await choose(snapshot.path, "restore-archive served +3 -0")).state.keys, 0);
});

longTest("the numbers that a served history may have used beyond damage are skipped", async () => {
  const { world, market, snapshot, choose } = setUp();
  await world.run(market, ["sold", "archive"]);
  truncateSync(present(globSync(`${world.archive}/*/log/*/*/*`).sort().at(-1), "a segment"), 20);
  assert.equal((await choose(snapshot.path, "restore-log served +2 -0")).state.next, 1_001_002);
});

longTest("a restored market that has archived nothing can be given up as one that served", async () => {
  const { world, market, choose, revoke } = setUp();
  const restored = await world.restore(present(world.folders[0], "the folder"));
  await commit(restored, revoke, erase(1), buy(52, "cy"), buy(53, "cy"));
  await commit(market, buy(51, "bob"));
  await world.run(market, ["archive"]);
  const { state } = await choose(restored.path, "restore-archive served +3 -2");
  assert.partialDeepStrictEqual(state, { customers: ",,bob", keys: 0, next: 2_000_004 });
});

longTest("a served history that has grown since the count is not given up", async () => {
  const { world, market, snapshot } = setUp();
  await world.run(market, ["sold", "archive"]);
  const { choices, choose } = await runRecover(snapshot.path, world.archive);
  await world.run(market, ["sold", "archive"]);
  await assert.rejects(
    choose(
      present(
        choices.find(({ served }) => served),
        "a choice",
      ),
    ),
    /has grown since/,
  );
});

longTest(
  "--until drops what it previews, also from the log, and that is not counted as lost again",
  async () => {
    const { world, market, choose } = setUp();
    const untilMs = await nextDistinctTimeMs();
    await commit(market, erase(1), refund(0), refund(1), buy(51, "bob"));
    await world.run(market, ["archive", "compact"]);
    await world.run(market, ["sold", "crash"]);
    for (const outside of [1, Date.now()])
      await assert.rejects(
        runRecover(market.path, world.archive, { untilMs: outside }),
        ({ message, advice }: CommandFailure) =>
          /can be restored to.* reaches from \S+ to /.test(`${message} ${advice}`),
      );
    const { path, state, text } = await choose(market.path, "restore-archive served +2 -2", {
      untilMs,
      undo: ["1"],
    });
    assert.match(text, /the orders from number 2 on/);
    assert.partialDeepStrictEqual(state, { customers: ",", refunded: "0", keys: 0, next: 4 });
    assert.deepEqual(droppedSeats(path), ["seat 51", "seat 1"]);

    await world.run({ ...market, path }, ["sold", "archive"]);
    const later = await runRecover(world.addEmptyDirectory().path, world.archive);
    assert.deepEqual(later.choices.map(summarize).sort(), [
      "create +0 -4",
      "restore-archive +3 -0",
      "restore-archive +3 -1",
      "restore-archive served +3 -1",
    ]);
    assert.match(later.text, /Loses 1 order.*\n.*Brings back 1 order/);
  },
);

longTest(
  "with two of three logs lost, the survivor is restored, and its own archive is no test copy",
  async () => {
    const { world, market, choose } = setUp();
    const three = { ...market, path: world.addEmptyDirectory().path };
    await runRestore(world.archive, three.path, undefined, "3");
    await world.run(three, ["sold", "archive"]);
    const offered = async ({ path }: DataDirectory) =>
      (await runRecover(path, world.archive)).choices.map(summarize);
    rmSync(join(three.path, "order-2"), { recursive: true });
    assert.deepEqual(await offered(three), []);
    rmSync(join(three.path, "order-3"), { recursive: true });
    mkdirSync(join(three.path, "order-3/log"), { recursive: true });
    const lagging = world.copy(three);
    await world.run(three, ["sold", "archive", "sold", "crash"]);
    assert.deepEqual(await offered(lagging), ["restore-archive +4 -0", "restore-log served +3 -1"]);
    const { text, state } = await choose(three.path, "restore-log +5 -0");
    assert.match(text, /no leader can be elected/);
    assert.doesNotMatch(text, /A host can start|continue-/);
    assert.equal(state.next, 2_000_005);
  },
);

for (const steps of [["idle"], ["compact"]] as const)
  longTest(
    `\`recover\` finds a changed order that a start does not read, and rebuilds it (${steps})`,
    async () => {
      const { world, market, choose } = setUp();
      await world.run(market, steps);
      executeSql(
        storeFile(join(market.path, "order-1")),
        "UPDATE orders SET customer = 'anm' WHERE number = 1",
      );
      assert.match((await runRecover(market.path, world.archive)).text, /order-1 found damage: the hash/);
      assert.equal(
        await findStartupRefusal(market.path, world.archive),
        undefined,
        "looking changes nothing",
      );
      const flags = steps[0] === "idle" ? { location: undefined } : {};
      assert.equal((await choose(market.path, "continue +2 -0", flags)).state.customers, ",ann");
    },
  );

longTest("`recover` names the damage that kept it from hashing the rows", async () => {
  const { world, market } = setUp();
  executeSql(storeFile(join(market.path, "order-1")), "UPDATE orders SET lines = 'x'");
  const { text } = await runRecover(market.path, world.archive);
  assert.match(text, /orders.sqlite is damaged/);
  assert.doesNotMatch(text, /hash|is damaged.*is damaged/);
});

longTest("after a lost disk, the archived market is found without its market file", async () => {
  const { world } = setUp();
  const [data, { name }] = [world.addEmptyDirectory().path, seatsMarket];
  for (const words of [[], ["--market", name]]) {
    const { stdout, stderr } = await bazaar("recover", "--data", data, "--archive", world.archive, ...words);
    assert.match(stdout, /none on the disk.*does not look for it.*restore-archive.*Keeps 2 orders/s, stderr);
  }
  const said: string[] = [];
  await decideStart({ data, location: world.archive, name: "stocks", ignored: [] }, undefined, (line) =>
    said.push(line),
  );
  assert.match(said.join(), new RegExp(`other names.*${name}.*recover --market`));
});

longTest(
  "a refund that --until has carried over is undone by going back again, as the restore advises",
  async () => {
    const { world, market, choose } = setUp();
    const untilMs = await nextDistinctTimeMs();
    await commit(market, refund(0));
    await world.run(market, ["archive"]);
    const { path, state, text, said } = await choose(market.path, "restore-archive served +2 -0", {
      untilMs,
    });
    assert.equal(state.refunded, "0");
    assert.match(text, /up to 1 of .* except those that it carries over/);
    assert.match(said, /`recover --until`, and add --undo refunds/);
    const again = await runRecover(world.addEmptyDirectory().path, world.archive, {
      untilMs,
      undo: ["refunds"],
    });
    const restored = await again.choose(present(again.choices[0], again.text));
    assert.equal((await inspect(present(restored, "a directory"))).refunded, "");
    const usual = { ...market, path };
    await goBack(world, usual, { untilMs, undo: ["refunds"] });
    assert.equal((await inspect(usual.path)).refunded, "");
  },
);

/** Restores `source`, or the first history that is offered, and points `market` to the result. Returns the output. */
async function goBack(
  world: OperatorWorld,
  market: DataDirectory,
  flags: Parameters<typeof runRecover>[2] = {},
  source?: string,
): Promise<string> {
  const {
    choices,
    otherChoices = [],
    choose,
    said,
    text,
  } = await runRecover(market.path, world.archive, flags);
  const choice = [...choices, ...otherChoices].find((each) => source === undefined || each.source === source);
  Object.assign(market, { path: await choose(present(choice, text)) });
  assert.equal(await findStartupRefusal(market.path, world.archive), undefined);
  await world.run(market, ["archive"]);
  return said.join("\n");
}

test("a refund in a third timeline is announced and listed, also after that timeline was given up", async () => {
  const { world, market, snapshot, choose } = setUp();
  await commit(market, refund(0));
  await world.run(market, ["archive"]);
  await choose(snapshot.path, "continue +2 -0");
  // Both refunds get the same position. The first restore reads the forked folder, and the second one a folder beside it.
  for (const change of [refund(1), buy(51, "bob")]) {
    const untilMs = await nextDistinctTimeMs();
    await commit(snapshot, change);
    await world.run(snapshot, ["idle", "idle", "archive"]);
    const { text } = await runRecover(snapshot.path, world.archive, { untilMs });
    assert.match(await goBack(world, snapshot, { untilMs }), /refunded twice.*: 1, such as order 0/);
    assert.equal((await inspect(snapshot.path)).refunded, "1");
    const listed = JSON.parse(readFileSync(join(snapshot.path, "not-carried.jsonl"), "utf8"));
    assert.partialDeepStrictEqual(listed, { order: 0, kind: "order-refunded", reason: "other-timeline" });
    assert.ok(
      text.includes(`Cannot carry over shipments and refunds from ${listed.history}. An earlier`),
      text,
    );
  }
});

longTest(
  "a second undo removes a webhook once, and keeps the access of the history that served last",
  async () => {
    const { world, market, webhook } = setUp();
    const setLimit = (unitsPerBuyer: number): Command =>
      request("set-access", { changes: { unitsPerBuyer } });
    await commit(market, setLimit(5));
    const before = await nextDistinctTimeMs();
    await commit(market, setLimit(50), request("rotate-webhook", { webhook, overlapSeconds: 0 }));
    const after = await nextDistinctTimeMs();
    await commit(market, request("remove-webhook", { webhook }), buy(51, "bob"));
    await world.run(market, ["archive"]);
    await goBack(world, market, { untilMs: after });
    await commit(market, setLimit(5), erase(1), buy(52, "cy"));
    await world.run(market, ["archive"]);
    const said = await goBack(world, market, { untilMs: before });
    assert.partialDeepStrictEqual(await inspect(market.path), {
      customers: ",",
      urls: "",
      next: 4,
    });
    await withOffice(market.path, async ({ state }) =>
      assert.equal(accessSettingsOf(state.market).unitsPerBuyer, 5),
    );
    assert.deepEqual(droppedSeats(market.path), ["seat 52"]);
    assert.match(said, /\b1 erasure/);
    assert.doesNotMatch(said, /neither restored nor listed|Erase those|may have their numbers/);
  },
);

for (const second of ["intact", "forked", "pruned", "unreadable"] as const)
  (second === "intact" || second === "pruned" ? longTest : fullTest)(
    `going back repeats erasures and revocations of which only an earlier history knows (${second})`,
    async (t) => {
      const world = new OperatorWorld(temporaryDirectory(t));
      const market = world.addEmptyDirectory();
      const folder = (): string => join(world.archive, readMarketOrigin(market.path).cluster);
      await world.run(market, ["idle", "archive"]);
      const [original, beforeAll] = [folder(), await nextDistinctTimeMs()];
      const guest = request("place", {
        side: "buy",
        shape: "single",
        lines: [named("seat 53", 1)],
        reference: "pi_1",
      });
      const key = await withOffice(market.path, async (office) => {
        await office.commit(request("add-key", { name: "till", scopes: ["checkout"], nonce: [1, 2, 3, 4] }));
        return present(unrevokedKeys(office).at(-1), "a key").id;
      });
      await commit(market, buy(50, "ann"), guest);
      const beforeBob = await nextDistinctTimeMs();
      await commit(market, buy(51, "bob"), buy(52, "ann"));
      await world.run(market, ["archive"]);
      const readOrders = (...numbers: number[]) =>
        withOffice(market.path, async ({ state }) =>
          (await state.store.ordersNumbered(numbers.map(orderNumber))).map(
            (each) => present(each, "an order").order,
          ),
        );

      await goBack(world, market, { untilMs: beforeBob }, original);
      const [erasing, copy] = [folder(), world.copy(market)];
      const ownerless = (await readOrders(1)).map(({ position }) => position);
      const others = [
        { ...erase(), customer: "bob" },
        { ...erase(1), customer: "", ownerless },
      ];
      await commit(market, erase(0), ...others, request("change-key", { key, status: "revoked" }));
      await world.run(market, ["archive", "full-copy"]);
      if (second === "forked") await world.run(copy, ["idle", "archive"]);
      await goBack(world, market, { untilMs: beforeAll }, original);

      if (second === "pruned") rmSync(join(erasing, "log"), { recursive: true });
      const undo = second === "unreadable" ? [basename(erasing)] : [];
      if (second === "unreadable") {
        const { otherChoices = [], choose } = await runRecover(market.path, world.archive);
        rmSync(join(erasing, "copies"), { recursive: true });
        const choice = present(
          otherChoices.find(({ source }) => source === original),
          "a way back",
        );
        await assert.rejects(choose(choice), /Nothing was restored, because the erasures/);
      }
      if (second === "intact") {
        const { text } = await runRecover(market.path, world.archive);
        assert.match(text, /stock and prices become those of the restored one/);
        const counts = `${basename(erasing)}  \\d customer-erased, 1 key-changed`;
        assert.match(text, new RegExp(`cannot be undone. If one was a test.*--undo ID.*${counts}`, "s"));
      }
      await goBack(world, market, { undo }, original);
      // Bob had no order in the history that erased him, so only its log names him.
      const expected = { intact: ",,,", forked: ",,,", pruned: ",,bob,", unreadable: "ann,pi_1,bob,ann" };
      const texts = async (...numbers: number[]) =>
        (await readOrders(...numbers)).map(({ customer, reference }) => customer ?? reference).join();
      assert.equal(await texts(0, 1, 2, 3), expected[second]);
      const keys = await withOffice(market.path, async (office) => unrevokedKeys(office).map(({ id }) => id));
      assert.equal(keys.includes(key), second === "unreadable");
      if (second !== "intact") return;

      const returned = folder();
      await commit(market, buy(54, "ann"));
      await world.run(market, ["archive"]);
      await goBack(world, market, {}, erasing);
      await goBack(world, market, {}, returned);
      assert.equal(await texts(3, 4), ",ann", "an order after the erasure keeps its customer");
    },
  );

longTest("an undo from an old snapshot keeps the source's later limits and rotations", async () => {
  const { world, market, snapshot, webhook, revoke, move } = setUp();
  await commit(market, revoke);
  const untilMs = await nextDistinctTimeMs();
  const rotate = request("rotate-webhook", { webhook, overlapSeconds: 0 });
  await commit(market, request("set-access", { changes: { unitsPerBuyer: 5 } }), rotate, move);
  await world.run(market, ["archive"]);
  await commit(snapshot, buy(51, "bob"));
  const { choices, choose, said, text } = await runRecover(snapshot.path, world.archive, { untilMs });
  await withOffice(
    present(
      await choose(
        present(
          choices.find(({ served }) => served),
          text,
        ),
      ),
      "a directory",
    ),
    async ({ state }) => {
      assert.equal(accessSettingsOf(state.market).unitsPerBuyer, 5);
      assert.ok(rowsOf(state.market, webhooksTable).all()[0]?.rotation);
    },
  );
  assert.match(said.join(), /have their former URLs/);
});
