/**
 * Runs one long sale on a new market, and measures each tenth of it.
 *
 * A million checkouts pass these bounds: ended holds in memory (100,000), tracked buyers (200,000), the front-end's
 * token cache, two sizes of the key filter, and the log that is kept (256 MiB). Abandoned holds expire throughout.
 * Buyers' hold times either expire or fill their table, so they are made to expire in the fifth and sixth tenths only.
 *
 * The sale stays below the bounds that refuse requests: active holds (100,000) and purchase counts (1,000,000). No run
 * reaches the lifetime of an ended hold (a day), or of an idempotency key or a late payment (30 days). The archive's
 * daily full copy and its expiry fall within the run only with `--archive-keep`.
 */
import { once } from "node:events";
import { globSync, statSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { call, dataOf } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { concurrencyMax } from "../../src/features/webhooks/limits.ts";
import { present } from "../../src/lib/assert.ts";
import { mainThreadSeconds, memoryMiB, processorSeconds, processTree } from "../processes.ts";
import { bazaarWithApiKeys, type Server } from "../servers.ts";
import { TemporaryDirectory } from "../temporary-directory.ts";
import { waitUntilStored } from "../works.ts";
import { type SaleLoad, sendSaleLoad } from "./load.ts";
import type { SaleResult, Tenth } from "./report.ts";

export interface SaleOptions {
  readonly name: string;
  /** The directory of another built checkout to run. */
  readonly entry: string | undefined;
  readonly checkouts: number;
  /** Only holds and their confirmations: no address, tax, abandoned hold, purchase limit, webhook or archive. */
  readonly isPlain: boolean;
  readonly hasEmails: boolean;
  readonly archiveKeepDays: string;
  readonly onTenth: (tenth: Tenth) => void;
}

const receiverAnswerMs = 100;
const memorySampleEveryMs = 5_000;
/** The market's `secondsPerItem`, keyed by the tenth after which it is set. */
const secondsPerItemAfter: Readonly<Record<number, number>> = { 4: 30, 6: 1_800 };

export function describeLoad({
  checkouts,
  isPlain,
  hasEmails,
}: Pick<SaleOptions, "checkouts" | "isPlain" | "hasEmails">): SaleLoad {
  const lines = [{ id: 1, quantity: 1 }];
  // A short run does not sign tokens that it would never use.
  const buyers = Math.min(isPlain ? 200_000 : 500_000, 2 * checkouts);
  if (isPlain)
    return {
      checkouts,
      buyers,
      hasEmails,
      hold: { lines, expiresIn: 60 },
      confirmation: {},
      abandonEvery: 0,
    };
  const metadata = {
    name: "Buyer #",
    email: "buyer-#@shop.example",
    address: "# High Street, Leeds LS1 4AB, GB",
  };
  const tax = { kind: "tax", label: "VAT 20%", included: true };
  const adjustments = [
    { kind: "shipping", amountMinor: 490 },
    { ...tax, amountMinor: 17, line: 0 },
    { ...tax, amountMinor: 82, of: "shipping" },
  ];
  return {
    checkouts,
    buyers,
    hasEmails,
    hold: { lines, expiresIn: 20, metadata },
    confirmation: { adjustments },
    abandonEvery: 3,
  };
}

/** Sums the sizes of the matching files. The market may remove a file meanwhile. */
const bytesOf = (directory: string, pattern: string): number =>
  globSync(pattern, { cwd: directory }).reduce((sum, path) => {
    const stats = statSync(join(directory, path), { throwIfNoEntry: false });
    return sum + (stats?.isFile() ? stats.size : 0);
  }, 0);

const readTimes = (pids: readonly number[]): ReadonlyMap<number, Record<"all" | "main", number>> =>
  new Map(pids.map((pid) => [pid, { all: processorSeconds([pid]), main: mainThreadSeconds(pid) }]));

async function measureSale(
  server: Server,
  options: SaleOptions,
  directory: TemporaryDirectory,
  webhookUrl: string,
): Promise<SaleResult> {
  const { url } = server;
  const market = present(server.market, "a market");
  const token = present(server.token, "the operator's token");
  const secret = present(server.secret, "an API key");
  const send = async (method: string, path: string, body: object): Promise<unknown> =>
    dataOf(await call(url + path, { method, token, body }));
  const load = describeLoad(options);
  if (!options.isPlain) {
    await send("PATCH", "/stocks/1", { maxPerCustomer: Math.ceil((2 * load.checkouts) / load.buyers) });
    const body = { url: webhookUrl, types: ["order.placed"], concurrency: concurrencyMax };
    await send("POST", "/webhooks", body);
  }
  await market.awaitPreferredLeader();

  const marketPids = (): readonly number[] => processTree(present(market.supervisor.pid, "a pid"));
  const databaseBytes = (): number => bytesOf(market.data, "order-1/orders.sqlite*");
  const emptyBytes = databaseBytes();
  let peakMemoryMiB = 0;
  const sampleMemory = (): number => {
    const used = memoryMiB(marketPids());
    peakMemoryMiB = Math.max(peakMemoryMiB, used);
    return used;
  };
  const sampler = setInterval(sampleMemory, memorySampleEveryMs);
  const tenths: Tenth[] = [];
  const checkoutsPerTenth = load.checkouts / 10;
  let times = readTimes([]);
  const lostConnections = await sendSaleLoad(load, { url, secret }, directory, async (ended, wrkPid) => {
    const [pids, before] = [marketPids(), times];
    times = readTimes([...pids, wrkPid]);
    if (ended.tenth === 0) return;
    const usedUs = (of: readonly number[], threads: "all" | "main"): number => {
      const used = of.map((pid) => (times.get(pid)?.[threads] ?? 0) - (before.get(pid)?.[threads] ?? 0));
      return (1e6 * used.reduce((sum, seconds) => sum + seconds, 0)) / checkoutsPerTenth;
    };
    const roles = await server.parts();
    const followers = roles.get("followers") ?? [];
    const metrics = (await call(`${url}/metrics`, { token })).body;
    const lag = /^bazaar_webhook_lag_seconds.* (\S+)$/m.exec(metrics)?.[1];
    const tenth: Tenth = {
      checkouts: ended.tenth * checkoutsPerTenth,
      rate: checkoutsPerTenth / ended.seconds,
      p99Ms: ended.p99Ms,
      errors: ended.errors,
      marketUs: usedUs(pids, "all"),
      followerMainUs: usedUs(followers, "main") / followers.length,
      followerOtherUs: (usedUs(followers, "all") - usedUs(followers, "main")) / followers.length,
      clientUs: usedUs([wrkPid], "all"),
      memoryMiB: sampleMemory(),
      memoryMiBByRole: Object.fromEntries([...roles].map(([role, own]) => [role, memoryMiB(own)])),
      databaseBytes: databaseBytes(),
      logBytes: bytesOf(market.data, "order-1/log/**"),
      archiveBytes: bytesOf(directory.path, "archive/**"),
      webhookLagSeconds: lag === undefined ? undefined : Number(lag),
    };
    tenths.push(tenth);
    options.onTenth(tenth);
    const secondsPerItem = options.isPlain ? undefined : secondsPerItemAfter[ended.tenth];
    if (secondsPerItem !== undefined) await send("PATCH", "/access", { secondsPerItem });
  }).finally(() => clearInterval(sampler));
  // Abandoned holds go on expiring after the load. Until they have, the databases are all complete only by chance.
  const hasNoHolds = async (): Promise<boolean> =>
    dataOf(await call(`${url}/holds?limit=1`, { token })).length === 0;
  if (!options.isPlain) await eventually("the abandoned holds to expire", hasNoHolds, 60_000);
  await waitUntilStored(server);
  // A stopped replica has merged SQLite's write-ahead log into its database.
  await market.stop();
  const databaseBytesPerCheckout = (databaseBytes() - emptyBytes) / load.checkouts;
  return { name: options.name, tenths, peakMemoryMiB, databaseBytesPerCheckout, lostConnections };
}

export async function runSale(options: SaleOptions): Promise<SaleResult> {
  const { name, entry, isPlain, archiveKeepDays } = options;
  const directory = new TemporaryDirectory("long-sale");
  const receiver = createServer((request, response) =>
    request.resume().on("end", () => setTimeout(() => response.writeHead(204).end(), receiverAnswerMs)),
  );
  let server: Server | undefined;
  try {
    await once(receiver.listen(0, "127.0.0.1"), "listening");
    const archive = ["--archive", join(directory.path, "archive"), "--archive-keep", archiveKeepDays];
    server = await bazaarWithApiKeys(name, 1, {
      words: isPlain ? [] : [...archive, "--allow-private-webhooks"],
      ...(entry !== undefined && { entry: resolve(entry, "bin/bazaar.mjs") }),
    }).start();
    const { port } = receiver.address() as AddressInfo;
    return await measureSale(server, options, directory, `http://127.0.0.1:${port}`);
  } finally {
    await server?.close();
    receiver.close();
    directory.remove();
  }
}
