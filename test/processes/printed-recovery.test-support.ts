/**
 * Helpers for recovery tests: prepared, stopped markets that a test can damage, and a simulated operator who only runs
 * the commands that Bazaar's error messages suggest.
 */
import assert from "node:assert/strict";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, type TestContext } from "node:test";
import { call, dataOf } from "../../lab/harness/http.ts";
import { Market } from "../../lab/harness/market.ts";
import { bazaar, type CommandResult, entry, exitOf } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import { askStatus } from "../../src/processes/supervisor/control/control-client.ts";
import { compactedThrough } from "../../src/storage/backup/lost-database.ts";
import { caughtUp } from "./archive.test-support.ts";
import { Ledger } from "./ledger.test-support.ts";
import { cleanUp, succeed } from "./market.test-support.ts";
import { shortLog } from "./recovery.test-support.ts";
import { type RunningCommand, Terminal } from "./terminal.test-support.ts";

export interface Shape {
  readonly copies: 1 | 3;
  readonly isCompacted: boolean;
}

type Orders = readonly { readonly number: number }[];

const root = mkdtempSync(join(tmpdir(), "bazaar-printed-"));
after(() => rmSync(root, { recursive: true, force: true }));

/** Every test's market is copied to this same path, because the market's files contain its archive's absolute path. */
const place = join(root, "shop");
export const archive = join(place, "archive");
/**
 * Two backups of the prepared market. `early` predates log compaction. `recent`, like the archive, lacks only the last
 * order.
 */
export const backups = { early: join(place, "early.backup"), recent: join(place, "recent.backup") };

/** The orders of each prepared market, by the directory where the market is cached for later tests. */
const preparedMarkets = new Map<string, Orders>();
const readyPattern = /^ready in /m;
const fish = { body: { name: "FishCo", quantity: 1 } };

/** Fetches all of a market's orders, newest first. */
async function ordersOf(url: string): Promise<Orders> {
  let orders: Orders = [];
  for (let before = ""; orders.at(-1)?.number !== 0; before = `&before=${orders.at(-1)?.number}`) {
    const list = async (): Promise<Orders | undefined> =>
      JSON.parse((await call(`${url}/orders?limit=1000${before}`)).body).data;
    const page = await eventually("a page of orders", list, 60_000);
    assert.notEqual(page.length, 0, "the oldest orders are missing");
    orders = [...orders, ...page];
  }
  return orders;
}

async function prepare({ copies, isCompacted }: Shape): Promise<Orders> {
  const options = {
    directory: place,
    standalone: copies === 1,
    catalogs: 0,
    logSegment: shortLog.logSegment,
  };
  const market = await Market.start({
    ...options,
    ...(isCompacted && shortLog),
    words: ["--archive", archive],
  });
  try {
    const ledger = new Ledger(market);
    await ledger.place(40, { wide: true });
    await caughtUp(market);
    await succeed(market, "backup", backups.early);
    const replicas = await market.processes("order");
    for (const { name, lastIndex = 0 } of isCompacted ? replicas : [])
      while ((await compactedThrough(market.replicaDirectory(name))) <= lastIndex)
        await ledger.place(6, { wide: true });
    await caughtUp(market);
    await succeed(market, "backup", backups.recent);
    await market.stop();
    await market.up(options);
    await ledger.place(1);
    await market.untilHealthy();
    return await ordersOf(market.url);
  } finally {
    await market.close();
  }
}

export class Operator {
  data = join(place, "data");
  /** The acknowledged orders, newest first. */
  orders: Orders;
  /** The subcommands that the operator ran because an error message suggested them. */
  readonly followed: string[] = [];
  readonly #terminal = new Terminal("empty");
  #up: RunningCommand | undefined;
  #ended: Promise<unknown> | undefined;
  #hasEnded = true;

  private constructor(orders: Orders) {
    this.orders = orders;
  }

  static async of(t: TestContext, shape: Shape): Promise<Operator> {
    const saved = join(root, `${shape.copies}-${shape.isCompacted}`);
    rmSync(place, { recursive: true, force: true });
    if (preparedMarkets.has(saved)) cpSync(saved, place, { recursive: true });
    else {
      preparedMarkets.set(saved, await prepare(shape));
      cpSync(place, saved, { recursive: true });
    }
    const operator = new Operator(present(preparedMarkets.get(saved), "orders"));
    cleanUp(t, () => operator.stop().finally(() => operator.#terminal.close()));
    return operator;
  }

  /** The output of the most recent `bazaar up`. */
  get said(): string {
    return `${this.#up?.said.stdout}${this.#up?.said.stderr}`;
  }

  get url(): string {
    return present(/^ready in .*: (\S+)/m.exec(this.said)?.[1], `an address in: ${this.said}`);
  }

  run(...words: readonly string[]): Promise<CommandResult> {
    return bazaar(...words, "--data", this.data);
  }

  /** Runs `bazaar up`. Resolves when it has exited, or when its output matches `until`. */
  up(flags: string, until = readyPattern): Promise<void> {
    return this.#start(`bazaar up --data ${this.data} ${flags}`, until);
  }

  async stop(): Promise<void> {
    this.#up?.child.kill("SIGTERM");
    await this.#ended;
  }

  /** Waits until `up` has failed without a stack trace, and returns its output. */
  async failure(): Promise<string> {
    await eventually(`the end of up after: ${this.said}`, () => this.#hasEnded);
    assert.ok(this.#up?.child.exitCode, this.said);
    assert.doesNotMatch(this.said, /^ +at /m);
    return this.said;
  }

  /** Runs each `bazaar` command that a message suggests on an indented line, skipping duplicates. */
  async follow(message: string): Promise<void> {
    const lines = new Set(message.match(/(?<=^ {4})bazaar .*/gm));
    assert.notEqual(lines.size, 0, message);
    for (const line of lines) {
      const [, subcommand = ""] = line.split(" ");
      this.followed.push(subcommand);
      await (subcommand === "up" ? this.#start(line) : this.#terminal.run(inShell(line)));
      if (subcommand === "down") await this.#ended;
    }
  }

  /** Sends orders one by one, and returns how many were acknowledged. */
  async buy(count = 1): Promise<number> {
    let bought = 0;
    while (bought < count && (await call(`${this.url}/orders`, fish)).status === 200) bought++;
    this.orders = await ordersOf(this.url);
    return bought;
  }

  /** Runs `bazaar status` until its output matches `words`, and returns that output. */
  status(words: RegExp): Promise<string> {
    return eventually(
      `${words} in the status`,
      async () => words.exec((await this.run("status")).stdout)?.input,
      60_000,
    );
  }

  /** Asserts that the market has all acknowledged orders, accepts a new one, and passes `check --deep`. */
  async assertWorks(): Promise<void> {
    assert.equal(this.#hasEnded, false, this.said);
    const found = await ordersOf(this.url);
    assert.equal(found.length, this.orders.length);
    // Compare order by order, because a failed `deepEqual` of two long lists needs gigabytes to print the difference.
    for (const [i, order] of found.entries()) assert.deepEqual(order, this.orders[i]);
    const order = { ...fish, key: `after-${this.followed.length}-${Date.now()}` };
    const answer = await eventually("a new order", async () => {
      const reply = await call(`${this.url}/orders`, order);
      return reply.status < 500 && reply;
    });
    assert.equal(dataOf(answer).number, this.orders.length);
    this.orders = await ordersOf(this.url);
    const isWhole = async (): Promise<boolean> =>
      (await askStatus(this.data)).processes.every(
        ({ role, up, state, orders = 0 }) =>
          up && (role !== "order" || (state !== "recovering" && orders > Number(dataOf(answer).number))),
      );
    await eventually("all replicas to recover", isWhole, 60_000);
    const { code, stdout, stderr } = await this.run("check", "--deep");
    assert.equal(code, 0, stdout + stderr);
  }

  async #start(line: string, until = readyPattern): Promise<void> {
    this.data = present(/--data (\S+)/.exec(line)?.[1], "a data directory");
    this.#up = this.#terminal.type(
      inShell(`${line} --port 0 --catalogs 0 --console off --log-segment ${shortLog.logSegment}`),
    );
    this.#hasEnded = false;
    this.#ended = exitOf(this.#up.child).then(() => {
      this.#hasEnded = true;
    });
    await eventually("the start", () => this.#hasEnded || until.test(this.said), 60_000);
  }
}

const inShell = (line: string): string =>
  `BACKUP='${backups.recent}'; bazaar() { exec '${process.execPath}' '${entry}' "$@"; }; ${line}`;
