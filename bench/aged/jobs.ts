/** Everything that reads a market's whole history; `bench/reads` has the other reads. Each job compares its result with what the market is known to contain. */
import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { type Answer, call, dataOf } from "../../lab/harness/http.ts";
import type { Market, MarketOptions } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { countOrders } from "../../test/proof/large-market.ts";
import { type Data, type Shop, token } from "../delay-shop.ts";
import type { History } from "./history.ts";
import { checkDeep, jobTimeoutMs, runSubcommand } from "./subcommands.ts";

interface JobContext extends History {
  readonly market: Market;
  readonly shop: Shop;
}

export interface Job {
  readonly name: string;
  /** Gets a stopped market, and is not measured. */
  readonly prepare?: (context: JobContext) => Promise<unknown>;
  readonly run: (context: JobContext) => Promise<unknown>;
}

export const marketOptions: MarketOptions = { standalone: true, environment: { BAZAAR_TOKEN: token } };
const pageSize = 50;

const start = ({ market }: JobContext): Promise<number> => market.up(marketOptions);

async function backUp({ market, orders }: JobContext): Promise<void> {
  const { errors } = await runSubcommand(market.data, "backup", market.file("backup"));
  assert.ok(errors.includes(` ${orders} orders`), errors);
}

/** A market that starts with an empty archive takes a full copy, and verifies it. */
async function archive({ market }: JobContext): Promise<void> {
  await market.up({ ...marketOptions, words: ["--archive", market.file("archive")] });
  const isArchived = async (): Promise<boolean | undefined> => {
    const status = (await market.process("order-1")).archive;
    assert.equal(status?.problem, undefined);
    return status?.fullCopyAtMs !== undefined && status.isRestorable;
  };
  await eventually("the full copy", isArchived, jobTimeoutMs);
}

/** Returns a `prepare` that makes the backup or the archive, unless an earlier job has. */
const provide =
  (source: "backup" | "archive") =>
  async (context: JobContext): Promise<void> => {
    rmSync(context.market.file("restored"), { recursive: true, force: true });
    if (existsSync(context.market.file(source))) return;
    await (source === "archive" ? archive(context) : start(context).then(() => backUp(context)));
    await context.market.stop();
  };

const restoreJob = (source: "backup" | "archive"): Job => ({
  name: `restore-${source}`,
  prepare: provide(source),
  async run({ market, orders }) {
    const { output } = await runSubcommand(market.file("restored"), "restore", market.file(source));
    assert.ok(output.includes(` ${orders} orders`), output);
  },
});

const exportJob = (what: string, rowsMin: (history: History) => number): Job => ({
  name: `export-${what}`,
  prepare: start,
  async run(context) {
    const { lines } = await runSubcommand(context.market.data, "export", what);
    assert.ok(lines > rowsMin(context), `the export has only ${lines} lines`);
  },
});

/** Exports the 31 days from the day before the first order. They hold the whole history, so this is the busiest month. */
const monthExportJob = (what: string, rowsMin: (history: History) => number): Job => ({
  name: `month-of-${what}`,
  prepare: start,
  async run(context) {
    const day = await daysFromFirstOrder(context.shop);
    const { lines } = await runSubcommand(
      context.market.data,
      "export",
      what,
      "--from",
      day(-1),
      "--to",
      day(29),
    );
    assert.ok(lines > rowsMin(context), `the export has only ${lines} lines`);
  },
});

/** Returns a function that names the day at an offset from that of the first order. */
async function daysFromFirstOrder(shop: Shop): Promise<(offset: number) => string> {
  const firstMs = Date.parse(`${(await shop.data("GET /orders/0")).at}`);
  return (offset) => new Date(firstMs + offset * 86_400_000).toISOString().slice(0, 10);
}

/** Repeats a request after the status 503, as the client does. Lists have a low priority, and time out on a busy machine. */
function read(market: Market, path: string): Promise<Answer> {
  const request = async (): Promise<Answer | false> => {
    const answer = await call(new URL(path, market.url).href, { token });
    return answer.status !== 503 && answer;
  };
  return eventually(`an answer to ${path}`, request, jobTimeoutMs);
}

/** Follows a list until it has filled a page or has ended, as the back office does. Resolves to the number of rows. */
async function countListed(market: Market, path: string): Promise<number> {
  let rows = 0;
  for (let next: string | undefined = `${path}&limit=${pageSize}`; next !== undefined && rows < pageSize;) {
    const answer = await read(market, next);
    rows += Number(dataOf(answer).length);
    const link: string | undefined = /<(.+?)>/.exec(answer.headers.get("link") ?? "")?.[1];
    next = link && new URL(link, market.url + path).href;
  }
  return Math.min(rows, pageSize);
}

/** `rowsByPath` has the number of rows that each list must show. */
const listJob = (name: string, rowsByPath: Readonly<Record<string, number>>): Job => ({
  name,
  prepare: start,
  async run({ market }) {
    for (const [path, rows] of Object.entries(rowsByPath))
      assert.equal(await countListed(market, path), rows, path);
  },
});

/** The jobs run in this order on one copy of the market, and each can run alone. */
export const jobs: readonly Job[] = [
  {
    name: "start",
    async run(context) {
      await start(context);
      assert.equal(await countOrders(context.market), context.orders);
    },
  },
  { name: "scrub", prepare: start, run: ({ market }) => checkDeep(market) },
  exportJob("orders", ({ orders }) => orders),
  exportJob("payments", ({ orders, refunds }) => orders + refunds),
  exportJob("taxes", ({ orders, refunds }) => orders + refunds),
  exportJob("movements", ({ orders, parcels }) => 2 * orders + parcels),
  monthExportJob("payments", ({ orders, refunds }) => orders + refunds),
  monthExportJob("cash-book", ({ cashPayments }) => cashPayments),
  listJob("searches", {
    "/orders?q=High Street": pageSize,
    "/orders?q=no such text": 0,
  }),
  {
    name: "erasure",
    prepare: start,
    async run({ market, shop, orders }) {
      const page = await shop.data<readonly Data[]>(`GET /orders?before=${Math.floor(orders / 3)}`);
      const { number, customer } =
        page.find((order) => order.customer) ?? assert.fail("no order has a customer");
      await runSubcommand(market.data, "forget-customer", `${customer}`, "--force");
      assert.doesNotMatch(await shop.text(`GET /orders/${number}`), /shop\.example/);
    },
  },
  { name: "backup", prepare: start, run: backUp },
  restoreJob("backup"),
  { name: "full-copy", run: archive },
  restoreJob("archive"),
  {
    name: "recover",
    prepare: provide("archive"),
    async run({ market, orders }) {
      const { output } = await runSubcommand(
        market.data,
        "recover",
        "--archive",
        market.file("archive"),
        "--json",
      );
      const { facts } = JSON.parse(output) as { facts: { contents: Record<string, Data> } };
      // The disk, the log and the archive.
      assert.deepEqual(
        Object.values(facts.contents).map((source) => source.orders),
        [orders, orders, orders],
      );
    },
  },
  {
    // A new replica copies the state from its peer, as one does that is repaired or heals itself.
    name: "rebuild",
    // By default a young market still has its whole log, and the new replica would replay that instead of copying.
    prepare: ({ market }) => market.up({ ...marketOptions, standalone: false, logKeep: 0 }),
    async run({ market, orders }) {
      await runSubcommand(market.data, "member", "add");
      await market.untilHealthy(jobTimeoutMs);
      assert.equal((await market.process("order-2")).orders, orders);
      assert.match(
        market.supervisorOutput,
        /^order-2: installed the snapshot/m,
        "The new replica copied no state. Choose --ages at which the log has more than one file, such as 20000.",
      );
    },
  },
];
