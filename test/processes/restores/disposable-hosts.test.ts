/**
 * The engine and the archive together are the whole market. test/archive/disposable-hosts.test.ts destroys three hosts
 * repeatedly, with the archive in S3.
 */
import assert from "node:assert/strict";
import { readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { bazaar, bazaarScriptPath, hasExited } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { present } from "../../../src/lib/assert.ts";
import { fullTest } from "../../../src/lib/depth.test-support.ts";
import { logIndex } from "../../../src/lib/units.ts";
import { askStatus } from "../../../src/processes/supervisor/control/control-client.ts";
import { containsCluster } from "../../../src/processes/supervisor/data-directory/data-directory.ts";
import { withEngine } from "../../../src/processes/supervisor/hosts/shared-market.ts";
import {
  hasEtcd,
  skipWithoutEtcd,
} from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { skipWithoutPostgres } from "../../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import {
  DisposableHosts,
  type Host,
  operatorToken,
  recoveryTimeoutMs,
  Shop,
  startEtcd,
  startPostgres,
} from "../disposable-hosts.test-support.ts";
import { registerCleanup, temporaryDirectory } from "../market.test-support.ts";
import { Terminal } from "../terminal.test-support.ts";

const order = { body: { name: "FishCo", quantity: 1 } };
const variant: typeof fullTest = hasEtcd ? fullTest : () => {};

async function setUp(t: TestContext, startEngine = startEtcd) {
  const urlNamed = await startEngine(t);
  const [url, archive] = [urlNamed(), join(temporaryDirectory(t), "archive")];
  return { url, urlNamed, archive, hosts: new DisposableHosts(t, url, archive) };
}

async function untilArchived({ data }: Host): Promise<void> {
  const isArchived = async (): Promise<boolean> =>
    (await askStatus(data)).processes.some(({ archive }) => archive?.isRestorable && archive.lagMs === 0);
  await eventually("the archive to catch up", isArchived, recoveryTimeoutMs);
}

const untilPrinted = ({ data }: Host, subcommand: string, words: RegExp): Promise<string> =>
  eventually(
    `${words} from ${subcommand}`,
    async () => words.exec((await bazaar(subcommand, "--data", data)).stdout)?.input,
    recoveryTimeoutMs,
  );

async function refusalOf({ child, said }: Host): Promise<string> {
  await eventually("a refusal", () => hasExited(child) && said.stderr !== "", recoveryTimeoutMs);
  assert.notEqual(child.exitCode, 0);
  return said.stderr;
}

/** Makes the log end at `last`, as if the engine had been restored from a backup. */
const rollBack = (url: string, last: number): Promise<void> =>
  withEngine(url, async (engine) => {
    const record = present(await engine.read(), "a log");
    const older = { last: logIndex(last), released: logIndex(last), sequence: record.sequence + 1 };
    assert.ok(await engine.write({ ...record, ...older }, undefined));
  });

/** Puts a file in the archive's place. Returns a function that brings the archive back. */
function makeUnreadable(archive: string): () => void {
  renameSync(archive, `${archive}.away`);
  writeFileSync(archive, "");
  return () => {
    rmSync(archive);
    renameSync(`${archive}.away`, archive);
  };
}

// These tests share nothing, and spend much of their time waiting for the hosts' timeouts, so they run side by side.
describe("destroyed hosts", { concurrency: 2 }, () => {
  test("an empty host with a new name continues the market whose only host was destroyed", {
    skip: skipWithoutEtcd,
  }, async (t) => {
    const { hosts } = await setUp(t);
    await hosts.start(["a"]);
    const shop = await Shop.open(t, hosts, 1);
    await hosts.untilTrimmed();
    await hosts.destroy();
    const { data } = await hosts.start(["b"]);
    await shop.untilMoreOrders(5);
    await shop.verify();
    assert.match(hosts.output, /rebuilding the database/);
    assert.deepEqual(
      readdirSync(join(data, "order-11")).filter((name) => /set-aside|tmp/.test(name)),
      [],
    );
  });

  for (const [engine, startEngine, skip, define] of [
    ["etcd", startEtcd, skipWithoutEtcd, test],
    ["PostgreSQL", startPostgres, skipWithoutPostgres, fullTest],
  ] as const) {
    const name = `on ${engine}, \`restore --replaces\` needs a stopped market whose requests are archived, and stops paused and forgotten hosts`;
    if (skip) test(name, { skip });
    else
      define(name, async (t) => {
        const { hosts, url, urlNamed, archive } = await setUp(t, startEngine);
        const restore = (replaced: string) => {
          const target = ["--data", join(temporaryDirectory(t), "data"), "--log", urlNamed("second")];
          return bazaar("restore", archive, ...target, "--replaces", replaced);
        };
        const first = await hosts.start(["a"]);
        dataOf(await hosts.ask("/orders", order));
        await untilArchived(first);
        assert.match((await restore(url)).stderr, /is still running. Nothing was restored/);

        const endOutage = makeUnreadable(archive);
        for (const _ of [1, 2]) dataOf(await hosts.ask("/orders", order));
        dataOf(await hosts.ask("/customers/forget", { body: { customer: "ann" } }));
        await hosts.destroy(first.data);
        endOutage();
        assert.match((await restore(url)).stderr, /has 3 requests .* Nothing was restored/);
        assert.match((await restore(urlNamed("typo"))).stderr, /has no market that is related/);

        await hosts.start(["a"], ["--auto-restore"], first.data);
        dataOf(await hosts.ask("/stocks/FishCo"));
        await untilArchived(first);
        hosts.signal("SIGSTOP");
        const restored = await restore(url);
        assert.equal(restored.code, 0, restored.stderr);
        assert.match(restored.stdout, /10 items, 3 orders/);
        assert.match((await restore(url)).stderr, /An earlier restore has replaced/);

        hosts.signal("SIGCONT");
        assert.ok((await call(`${first.url}/orders`, { ...order, token: operatorToken })).status >= 500);
        await untilPrinted(first, "doctor", /belongs to a replaced market/);
        await hosts.destroy(first.data);

        makeUnreadable(archive);
        for (const disk of [first.data, undefined]) {
          const refusal = await refusalOf(await hosts.start(["a"], ["--auto-restore"], disk));
          assert.match(refusal, /A restore has replaced the market at this address/);
          await hosts.destroy();
        }
      });
  }
});

variant("without --auto-restore, the commands that `doctor` prints bring the market back", async (t) => {
  const { hosts, url } = await setUp(t);
  await hosts.start(["a"], []);
  const shop = await Shop.open(t, hosts, 1);
  await hosts.untilTrimmed();
  await hosts.destroy();
  const b = await hosts.start(["b"], []);
  const advice = await untilPrinted(b, "doctor", /--keep-log/);
  const terminal = new Terminal("empty");
  registerCleanup(t, () => terminal.close());
  const shell = `LOG='${url}'; bazaar() { exec '${process.execPath}' '${bazaarScriptPath}' "$@"; };`;
  const [down, restore, up, ...more] = advice.match(/(?<=^ {4,})bazaar .*/gm) ?? [];
  assert.deepEqual(more, []);
  await terminal.run(`${shell} ${down}`);
  await eventually("the host to stop", () => hasExited(b.child));
  await terminal.run(`${shell} ${restore}`);
  const flags = `--port ${new URL(b.url).port} --console off --allow-private-webhooks`;
  hosts.running = [{ ...b, ...terminal.spawnCommand(`${shell} ${up} ${flags}`) }];
  assert.doesNotMatch(
    await untilPrinted(b, "doctor", /if all are gone for good, remove each/),
    /second or two/,
  );
  assert.equal((await bazaar("member", "remove", "a", "--data", b.data)).code, 0);
  await shop.untilMoreOrders(5);
  await shop.verify();
});

variant(
  "an unreadable archive holds up no host that has a peer, and all others only while it lasts",
  async (t) => {
    const { hosts, archive } = await setUp(t);
    await hosts.start(["a"]);
    const shop = await Shop.open(t, hosts, 1);
    await hosts.untilTrimmed();
    const repair = makeUnreadable(archive);
    const b = await hosts.start(["b"]);
    await untilPrinted(b, "status", /order-11 .*follower/);
    await hosts.destroy();
    await untilPrinted(await hosts.start(["c"]), "doctor", /from the archive failed, and is tried again/);
    repair();
    await shop.untilMoreOrders(5);
    await shop.verify();
  },
);

variant(
  "an engine that is older than the archive is refused, also if the archive cannot be read at first",
  async (t) => {
    const { hosts, url, archive } = await setUp(t);
    const first = await hosts.start(["a"]);
    dataOf(await hosts.ask("/orders", order));
    await untilArchived(first);
    await hosts.destroy();
    await rollBack(url, 1);
    assert.match(await refusalOf(await hosts.start(["a"])), /changes that/);
    await hosts.destroy();

    const repair = makeUnreadable(archive);
    const a = await hosts.start(["a"]);
    await untilPrinted(a, "doctor", /No replica leads\n.*cannot be compared/);
    repair();
    await untilPrinted(a, "doctor", /No replica leads\n.*changes that the market .* lacks/);
    assert.equal((await call(`${a.url}/readyz`)).status, 503);
    assert.equal((await hosts.logRecord()).last, 1);
    await hosts.destroy();

    const onEmptyEngine = new DisposableHosts(t, `${url}/wiped`, archive);
    const refusal = await refusalOf(await onEmptyEngine.start(["a"]));
    assert.match(refusal, /No new market was created[\s\S]*bazaar recover/);
    makeUnreadable(archive);
    assert.match(
      await refusalOf(await onEmptyEngine.start(["a"])),
      /cannot be compared.*\nNo new market was created/,
    );
  },
);

variant(
  "a host with the old address, empty or not, does not revive a market that a restore has replaced",
  async (t) => {
    const { hosts, url, archive } = await setUp(t);
    const first = await hosts.start(["a"]);
    dataOf(await hosts.ask("/orders", order));
    await untilArchived(first);
    await hosts.destroy(first.data);
    const [terminal, log] = [new Terminal("empty"), `${url}/second`];
    registerCleanup(t, () => terminal.close());
    const data = join(terminal.directory, "restored");
    const restored = await bazaar("restore", archive, "--data", data, "--log", log);
    assert.equal(restored.code, 0);
    assert.match(restored.stdout + restored.stderr, /No market was marked as replaced/);
    const flags = `--data ${data} --log ${log} --archive ${archive} --port 0 --catalogs 0 --console off`;
    const { said } = terminal.spawnCommand(`exec '${process.execPath}' '${bazaarScriptPath}' up ${flags}`);
    await eventually("the restored market", () => said.stdout.includes("ready in"), recoveryTimeoutMs);
    await untilArchived({ ...first, data });

    assert.match(
      await refusalOf(await hosts.start(["a"], ["--auto-restore"], first.data)),
      /the restored one has run since/,
    );
    await hosts.destroy();
    const refusal = await refusalOf(await hosts.start(["b"]));
    assert.match(refusal, /the restored one has run since[\s\S]*give --join its address/);
    await hosts.destroy();
    await bazaar("down", "--data", data);
    const [id = ""] = /[0-9a-f]{32}/.exec(refusal) ?? [];
    await hosts.start(["b"], ["--auto-restore", "--ignore-archived", id]);
    assert.equal(dataOf(await hosts.ask("/orders", order)).number, 1);
  },
);

variant(
  "going back to before an earlier restore counts the later market's orders, archived or not",
  async (t) => {
    const { hosts, url, urlNamed, archive } = await setUp(t);
    const first = await hosts.start(["a"]);
    dataOf(await hosts.ask("/orders", order));
    await untilArchived(first);
    await hosts.destroy();
    const [folder = ""] = readdirSync(archive);
    const data = join(temporaryDirectory(t), "data");
    const restore = (name: string, replaced: string, directory: string) => {
      const target = ["--data", directory, "--log", urlNamed(name), "--host-name", "a"];
      return bazaar("restore", join(archive, folder), ...target, "--replaces", replaced);
    };
    assert.equal((await restore("second", url, data)).code, 0);

    const later = new DisposableHosts(t, urlNamed("second"), archive);
    const second = await later.start(["a"], ["--auto-restore"], data);
    for (const _ of [1, 2, 3]) dataOf(await later.ask("/orders", order));
    await untilArchived(second);
    const endOutage = makeUnreadable(archive);
    for (const _ of [1, 2]) dataOf(await later.ask("/orders", order));
    await later.destroy();
    endOutage();
    assert.match((await restore("third", urlNamed("second"), data)).stderr, /has 2 requests/);

    const third = await later.start(["a"]);
    dataOf(await later.ask("/stocks/FishCo"));
    await untilArchived(third);
    await later.destroy();
    assert.match((await restore("third", urlNamed("second"), data)).stderr, /It has 5 later orders/);
  },
);

variant(
  "a host that waits for a restored market does not warn of the sales that its first host gave up",
  async (t) => {
    const { hosts, url, urlNamed, archive } = await setUp(t);
    await hosts.start(["a"]);
    dataOf(await hosts.ask("/orders", order));
    await untilArchived(present(hosts.running[0], "a host"));
    await hosts.destroy();
    const [folder = ""] = readdirSync(archive);
    const restore = async (name: string, replaced: string) => {
      const data = join(temporaryDirectory(t), "data");
      const target = ["--data", data, "--log", urlNamed(name), "--host-name", "a", "--replaces", replaced];
      assert.equal((await bazaar("restore", join(archive, folder), ...target)).code, 0);
      return { data, market: new DisposableHosts(t, urlNamed(name), archive) };
    };
    const second = await restore("second", url);
    const seller = await second.market.start(["a"], ["--auto-restore"], second.data);
    dataOf(await second.market.ask("/orders", order));
    await untilArchived(seller);
    await second.market.destroy();

    const { data, market } = await restore("third", urlNamed("second"));
    const refusal = await refusalOf(await market.start(["a"], ["--auto-restore"], data));
    await market.destroy(data);
    const waiting = await market.start(["b"]);
    const [id = ""] = /[0-9a-f]{32}/.exec(refusal) ?? [];
    await market.start(["a"], ["--auto-restore", "--ignore-archived", id], data);
    await eventually("the host b", () => waiting.said.stdout.includes("ready in"), recoveryTimeoutMs);
    await untilArchived(waiting);
    assert.doesNotMatch(
      (await bazaar("doctor", "--data", waiting.data)).stdout,
      /changes that this market lacks/,
    );
  },
);

variant("of two restores that replace one market at once, only one can be started", async (t) => {
  const { hosts, url, urlNamed, archive } = await setUp(t);
  const first = await hosts.start(["a"]);
  dataOf(await hosts.ask("/orders", order));
  await untilArchived(first);
  await hosts.destroy();
  const restore = async (name: string) => {
    const data = join(temporaryDirectory(t), "data");
    const { code } = await bazaar(
      "restore",
      archive,
      "--data",
      data,
      "--log",
      urlNamed(name),
      "--replaces",
      url,
    );
    return `${code === 0 ? "succeeded" : "failed"}, ${containsCluster(data) ? "with" : "without"} a market`;
  };
  const outcomes = await Promise.all(["second", "third"].map(restore));
  assert.deepEqual(outcomes.sort(), ["failed, without a market", "succeeded, with a market"]);
});

variant(
  "the creator finishes a large market whose creation was interrupted by the loss of its disk",
  async (t) => {
    const { hosts, url, archive } = await setUp(t);
    const file = join(temporaryDirectory(t), "market.json");
    const items = Array.from({ length: 2_500 }, (_, i) => ({ name: `item-${i}`, quantity: 1, price: 1 }));
    writeFileSync(file, JSON.stringify({ name: "large", resource: "stocks", items }));
    await hosts.start(["a"], ["--auto-restore", "--market", file]);
    dataOf(await hosts.ask("/stocks/item-0"));
    await hosts.destroy();
    const { last } = await hosts.logRecord();
    await withEngine(url, (engine) => engine.removeChunks(last));
    await rollBack(url, 0);
    rmSync(archive, { recursive: true, force: true });

    assert.match(await refusalOf(await hosts.start(["a"])), /the same --market file/);
    await hosts.destroy();
    await hosts.start(["b", "a"], ["--auto-restore", "--market", file]);
    dataOf(await hosts.ask("/orders", { body: { name: "item-2499", quantity: 1 } }));
  },
);
