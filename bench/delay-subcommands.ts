/** Every subcommand that touches a running market, for `delays.ts`, and why each of the others is left out. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { ProcessRow } from "../lab/harness/market.ts";
import {
  bazaarScriptPath,
  collectOutput,
  environmentWithoutBazaarSettings,
} from "../lab/harness/processes.ts";
import { eventually } from "../lab/harness/wait.ts";
import { replicasOf } from "../src/processes/supervisor/data-directory/cluster-file.ts";
import { readClusterFile } from "../src/processes/supervisor/data-directory/data-directory.ts";
import { type DelayCase, delayCase } from "./delay-case.ts";
import { loneItem, type Shop, table } from "./delay-shop.ts";

const touchesNoMarket = "It never touches a running market.";
const startsItsOwn = "It starts markets of its own.";
const isFault = "It injects a fault on purpose. `torture` measures what faults cost.";

export const exemptSubcommands: Readonly<Record<string, string>> = {
  init: touchesNoMarket,
  playground: touchesNoMarket,
  tier: touchesNoMarket,
  sim: touchesNoMarket,
  verify: touchesNoMarket,
  restore: touchesNoMarket,
  recover: "It reads the log and the archive by itself, and sends no request to a running market.",
  up: "The market takes no orders before it.",
  down: "The market takes no orders after it.",
  demo: startsItsOwn,
  torture: startsItsOwn,
  evaluate: `${startsItsOwn} With --url it sends only the requests of \`shop\`.`,
  process: "The supervisor starts the market's processes with it.",
  "archive-upkeep": "It is the process that does the work of `archive copy`, which has a case.",
  "rebuild-replica": "The supervisor runs it for a replica that has lost its database, which is a fault.",
  kill: isFault,
  pause: isFault,
  cut: isFault,
  slow: isFault,
};

/** A case that runs one command line, which must end with the exit code 0. */
function commandCase(line: string): DelayCase {
  const [name = "", ...words] = line.split(" ");
  return delayCase(name, words.join(" "), async (shop) => () => shop.run(name, ...words));
}

/** A case that imports a table of quantities, which must change the stock. */
const stockFileCase = (name: string, quantity: number, ...words: readonly string[]): DelayCase =>
  delayCase(name, "5,000 items", async (shop) => {
    const file = shop.market.file(`${name}.csv`);
    writeFileSync(
      file,
      table("name,quantity", shop.scaled(5_000), (i) => `Item ${i},${quantity}`),
    );
    return async () =>
      assert.match(
        await shop.run(name, file, "--location", "default", "--json", ...words),
        /"changed": ?[1-9]/,
      );
  });

/** A case of a subcommand that runs until it is stopped. It is stopped once it has printed `expected`. */
const endlessCase = (name: string, words: readonly string[], expected: RegExp): DelayCase =>
  delayCase(name, words.join(" "), async ({ market }) => async () => {
    const child = spawn(process.execPath, [bazaarScriptPath, name, ...words, "--data", market.data], {
      env: environmentWithoutBazaarSettings(),
    });
    const [output, closed] = [collectOutput(child), once(child, "close")];
    try {
      await eventually(`${name} to print ${expected}`, () => expected.test(output.stdout));
    } finally {
      child.kill();
      await closed;
    }
  });

/** A case about a follower. It lasts until every replica has caught up. */
const followerCase = (name: string, before?: (shop: Shop, follower: string) => Promise<unknown>): DelayCase =>
  delayCase(name, "a follower", async (shop) => {
    const [follower = assert.fail("no follower")] = await shop.market.followers();
    await before?.(shop, follower);
    return async () => {
      await shop.run(name, follower);
      await shop.market.untilHealthy(300_000);
    };
  });

/** The replicas' own scrubs, which run the code of `check --deep` with pauses. A restart makes them due. */
const scrubCase = delayCase("check", "by the automatic scrub, with two erasures", async (shop) => {
  const { market } = shop;
  const waitFor = (what: string, holds: (replicas: readonly ProcessRow[]) => boolean) =>
    eventually(what, () => sleep(250).then(async () => holds(await market.processes("order"))), 1_800_000);
  for (const { name } of await market.processes("order")) {
    await market.killAndKeepDown(name);
    await market.start(name);
    await market.untilHealthy(300_000);
  }
  await market.awaitPreferredLeader();
  await waitFor("a scrub to begin", (replicas) =>
    replicas.some(({ scrub }) => scrub?.isRunning || scrub?.finishedAtMs),
  );
  return async () => {
    for (const buyer of [2, 3]) await shop.run("forget-customer", `buyer.${buyer}@example.com`, "--force");
    await waitFor("all scrubs to finish", (replicas) => replicas.every(({ scrub }) => scrub?.finishedAtMs));
    for (const { scrub } of await market.processes("order")) assert.equal(scrub?.problem, undefined);
  };
});

export const subcommandCases: readonly DelayCase[] = [
  ...["status", "config", "lesson", "heal", "access", "key list", "webhook list"].map(commandCase),
  ...["sale list", "check --deep", "log show leader --last 1000", "archive copy"].map(commandCase),
  ...["items", "orders", "payments", "taxes", "movements", "leader"].map((what) =>
    commandCase(`export ${what}`),
  ),
  commandCase("forget-customer buyer.1@example.com"),
  commandCase(`shop --real-shop --items ${loneItem} --sides buy`),
  commandCase(`rehearse --item ${loneItem} --units 1 --buyers 1 --no-kill --orders 1 --frontends 1`),
  endlessCase("watch", ["--requests", "--all"], /POST \/orders/),
  endlessCase("console", [], /http:\/\//),
  delayCase("doctor", "", async ({ market }) => async () => {
    // The exit code 3 reports findings, such as the open access of this market.
    const { code, stderr } = await market.run("doctor");
    assert.ok(code === 0 || code === 3, stderr);
  }),
  delayCase("backup", "", async (shop) => () => shop.run("backup", shop.market.file("backup"))),
  delayCase("import", "100,000 changed prices", async (shop) => {
    const file = shop.market.file("prices.csv");
    writeFileSync(
      file,
      table("name,price", shop.itemCount, (i) => `Item ${i},12.00`),
    );
    return async () => assert.match(await shop.run("import", file, "--json"), /"changed": ?[1-9]/);
  }),
  stockFileCase("receive", 12, "--delivery", "Acme 1"),
  stockFileCase("count", 1_000_000),
  scrubCase,
  followerCase("resume", ({ market }, follower) => market.ask({ verb: "pause", name: follower })),
  followerCase("start", ({ market }, follower) => market.killAndKeepDown(follower)),
  followerCase("repair"),
  delayCase("member", "add, then remove the leader", async (shop) => async () => {
    await shop.run("member", "add");
    // A slow addition goes on after its reply, and the supervisor refuses a removal until it has recorded the end.
    const hasJoined = (): boolean => {
      const parsed = readClusterFile(shop.market.data);
      return (
        parsed?.kind === "valid" && replicasOf(parsed.file).every(({ standing }) => standing === "member")
      );
    };
    await eventually("the new replica to be a member", hasJoined, 300_000);
    await shop.market.untilHealthy(300_000);
    await shop.run("member", "remove", await shop.market.leader());
  }),
  delayCase("drain", "and --undo", async (shop) => async () => {
    await shop.run("drain", "--grace", "0");
    await shop.run("drain", "--undo");
  }),
];
