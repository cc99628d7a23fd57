/** `shop`: simulates clients of a running market, given by its data directory or URL, and verifies its replies. */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { refuseRealShopIn } from "../../../src/cli/diagnosis/real-shop.ts";
import { onStopSignals } from "../../../src/cli/output/stop-signals.ts";
import { ClientFailure } from "../../../src/client/failure.ts";
import { accessStatus } from "../../../src/health/access-status.ts";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../../src/lib/command-line/command-failure.ts";
import { clearLine, printOverBar } from "../../../src/lib/command-line/progress.ts";
import { systemErrorCode } from "../../../src/lib/failure.ts";
import { requestLimits } from "../../../src/market/values/request-limits.ts";
import { askStatus } from "../../../src/processes/supervisor/control/control-client.ts";
import { operatorToken, runningMarketUrl } from "../../../src/processes/supervisor/control/running-market.ts";
import { readClusterFile } from "../../../src/processes/supervisor/data-directory/data-directory.ts";
import { verifyHistory } from "../../check/main.ts";
import { createDialectService } from "../../shopper/dialect-service.ts";
import { type DialectChoice, resolveDialect } from "../../shopper/dialects/all.ts";
import { type RunningShop, startShop } from "../../shopper/main.ts";
import { defaultShopOptions, type ShopOptions } from "../../shopper/options.ts";
import { startProgressReports } from "../../shopper/progress.ts";
import { failureText, replaceControlCharacters } from "../../shopper/reply-text.ts";
import { type ShopReport, shopExitCode } from "../../shopper/report.ts";
import { formatCount, formatShopReport } from "../../shopper/report-text.ts";
import { patienceLimits } from "../../shopper/silence-watch.ts";
import { chooseDialect, mappingAdvice } from "../dialect-choice.ts";
import { refuseRealShopAt } from "../real-shop-at-url.ts";

const dialectProbeTimeoutMs = 5_000;

function parseUrlFlag(flags: FlagsOf<"shop">, name: "url" | "restock-url"): string | undefined {
  const url = flags[name];
  if (url !== undefined && URL.parse(url)?.protocol !== "http:")
    throw usageFailure(`--${name} must be an http:// address, such as http://127.0.0.1:8000.`);
  return url;
}

/**
 * Returns the published system whose protocol runs in the data directory, unless the market lacks its API or items, or
 * the flags need more than that API has.
 */
async function findProtocolDialect(flags: FlagsOf<"shop">, url: string): Promise<DialectChoice | undefined> {
  const cluster = flags.url === undefined ? readClusterFile(resolve(flags.data)) : undefined;
  const protocol = cluster?.kind === "valid" ? cluster.file.protocol : undefined;
  const needsOrderDetails = (flags.record ?? flags.quantity) !== undefined || flags.mode === "query";
  if (protocol === undefined || (protocol === "pygmy" ? needsOrderDetails : flags.mode === "search"))
    return undefined;
  const service = createDialectService(protocol, { url, deadlineMs: dialectProbeTimeoutMs });
  try {
    return (await service.list(undefined)).items.length > 0 ? protocol : undefined;
  } catch (error) {
    throw error instanceof ClientFailure ? explainStartFailure(url, error) : error;
  } finally {
    service.close();
  }
}

/** Reports flags that cannot take effect. Those that only tune the load get a warning, and the others `CommandFailure`. */
function reportIneffectiveFlags(flags: FlagsOf<"shop">, dialect: DialectChoice | undefined): void {
  const { mode, order } = flags;
  const placesOrders = mode !== "lookup" && mode !== "search" && order === undefined;
  const conditions: readonly (readonly [keyof typeof flags, isMet: boolean, condition: string])[] = [
    ["order", mode === "query", "with --mode query"],
    ["order", flags.items === "uniform" && flags.record === undefined, "without --items and --record"],
    ["p", mode === "session" || mode === "mixed", "in the modes session and mixed"],
    ["sides", placesOrders, "if the clients place orders"],
    ["quantity", placesOrders, "if the clients place orders"],
    ["alone", flags.record !== undefined, "with --record FILE"],
    ["restock-every", dialect === "pygmy", "with --dialect pygmy, and without --record"],
    ["restock-url", flags["restock-every"] !== undefined, "with --restock-every S"],
  ];
  for (const [name, isMet, condition] of conditions) {
    if (isMet || flags[name] === undefined || flags[name] === false) continue;
    const message = `--${name} works only ${condition}.`;
    if (!["p", "sides", "quantity", "alone"].includes(name)) throw usageFailure(message);
    printNotice(message);
  }
}

/**
 * Chooses the credential that the shoppers send. With `--url`, or in a market that needs no API keys, they send
 * BAZAAR_TOKEN from the environment, if it is set. Otherwise they send the operator's token from the data directory.
 * The operator's token therefore never goes to another market.
 */
async function chooseShopperToken({ url, data }: FlagsOf<"shop">): Promise<string | undefined> {
  const isStranger = url !== undefined || accessStatus(await askStatus(data)).kinds.join() === "open";
  return isStranger ? process.env.BAZAAR_TOKEN || undefined : operatorToken(data);
}

/** Reads the market's automatic restock rule from its data directory, because the API does not expose it. */
function readRestockRule({ url, data }: FlagsOf<"shop">): ShopOptions["restock"] {
  const cluster = url === undefined ? readClusterFile(resolve(data)) : undefined;
  const rule = cluster?.kind === "valid" ? cluster.file.market.restock : undefined;
  return rule && { when: rule.when, to: rule.to };
}

function parseQuantityFlag(
  text: string | undefined,
  dialect: DialectChoice | undefined,
): ShopOptions["quantity"] {
  if (text === undefined) return defaultShopOptions.quantity;
  const match = /^(\d{1,7})(?:\.\.(\d{1,7}))?$/.exec(text);
  const low = Number(match?.[1]);
  const high = Number(match?.[2] ?? match?.[1]);
  if (match === null || low < 1 || high < low) {
    throw usageFailure("--quantity must be a number or a range such as 1..10, and at least 1.");
  }
  const max = dialect === undefined ? requestLimits.quantityMax : resolveDialect(dialect).quantityMax;
  if (max !== undefined && high > max)
    printNotice(`--quantity is too high: an order in this API has at most ${formatCount(max, "unit")}.`);
  return { low, high };
}

function parseItemsFlag(text: string): ShopOptions["items"] {
  if (text === "uniform" || text === "zipf") return text;
  const names = text.split(",").map((name) => name.trim());
  if (names.includes(""))
    throw usageFailure("--items must be `uniform`, `zipf`, or item names separated by commas.");
  return names;
}

async function shopOptionsFromFlags(
  flags: FlagsOf<"shop">,
): Promise<Partial<ShopOptions> & Pick<ShopOptions, "url">> {
  const {
    data: _,
    "real-shop": mayEnterRealShop,
    json,
    verbose,
    "restock-every": restockSeconds,
    ...options
  } = flags;
  if (flags.iterations !== undefined && flags.seconds !== undefined) {
    throw usageFailure("--iterations and --seconds cannot be used together.", "Leave one of them out.");
  }
  const chosen = flags.dialect === undefined ? undefined : await chooseDialect(flags.dialect);
  const url = parseUrlFlag(flags, "url") ?? (await runningMarketUrl(flags.data));
  const dialect = chosen ?? (await findProtocolDialect(flags, url));
  reportIneffectiveFlags(flags, dialect);
  if (!mayEnterRealShop)
    await (flags.url === undefined ? refuseRealShopIn(flags.data, "buyers") : refuseRealShopAt(url));
  const traceOutput = json ? process.stderr : process.stdout;
  return {
    ...options,
    dialect,
    url,
    p: flags.p ?? defaultShopOptions.p,
    sides: flags.sides ?? defaultShopOptions.sides,
    trace: verbose ? (line) => traceOutput.write(`${line}\n`) : undefined,
    periodicRestock:
      restockSeconds === undefined
        ? undefined
        : { seconds: restockSeconds, url: parseUrlFlag(flags, "restock-url") },
    restock: readRestockRule(flags),
    token: await chooseShopperToken(flags),
    quantity: parseQuantityFlag(flags.quantity, dialect),
    items: parseItemsFlag(flags.items),
    patience: { ...patienceLimits, tell: printNotice },
  };
}

const printNotice = (line: string): void => printOverBar(replaceControlCharacters(line));

/** Adds the names of the faults to a report with mismatches. Only the whole recording can prove them. */
async function withFaults(report: ShopReport, record: string | undefined): Promise<ShopReport> {
  if (report.mismatchesTotal === 0 || record === undefined || !statSync(record).isFile()) return report;
  const result = await verifyHistory(record);
  return result.kind === "illegal" ? { ...report, faults: result.faults ?? [] } : report;
}

/**
 * Waits for the simulated clients to finish, and shows their progress in one line at a terminal. The first Ctrl-C stops
 * new orders but still verifies the existing ones; the second exits at once. `announcement` is printed as soon as these
 * signal handlers are installed.
 */
async function waitForShoppers(
  shop: RunningShop,
  announcement: string,
  isVerbose: boolean,
): Promise<ShopReport> {
  const { stderr } = process;
  onStopSignals({ stop: shop.stop }, ["SIGINT"]);
  stderr.write(announcement);
  const unwatch =
    stderr.isTTY && !isVerbose
      ? startProgressReports(shop.snapshot, (line) =>
          stderr.write(clearLine + line.slice(0, stderr.columns - 1)),
        )
      : undefined;
  try {
    return await shop.done;
  } finally {
    if (unwatch !== undefined) {
      unwatch();
      stderr.write(clearLine);
    }
  }
}

/**
 * Turns the failure of the first requests into an error for the user. It says "cannot be reached" only if no connection
 * was established.
 */
function explainStartFailure(url: string, failure: ClientFailure): CommandFailure {
  const { code, cause } = failure;
  const detail = failureText(failure);
  if (code === "bad-reply")
    return new CommandFailure(exitCodes.unreachable, `${url} answers, but not as expected: ${detail}`, [
      mappingAdvice,
    ]);
  if (code === "not-authorised")
    return new CommandFailure(exitCodes.unreachable, `${url} refuses access: ${detail}`, [
      "Set BAZAAR_TOKEN to the secret of a key with the scope `checkout`.",
    ]);
  const isAbsent = ["ECONNREFUSED", "ENOTFOUND", "EHOSTUNREACH", "ENETUNREACH"].includes(
    systemErrorCode(cause) ?? "",
  );
  return new CommandFailure(
    exitCodes.unreachable,
    `${url} ${isAbsent ? "cannot be reached" : "gives no usable answer"}: ${detail}`,
  );
}

export async function run(flags: FlagsOf<"shop">): Promise<ExitCode> {
  const options = await shopOptionsFromFlags(flags);
  const announcement = `shopping at ${options.url}: ${formatCount(flags.clients, "client")}, mode ${flags.mode}\n`;
  try {
    const report = await withFaults(
      await waitForShoppers(startShop(options), announcement, flags.verbose),
      flags.record,
    );
    process.stdout.write(flags.json ? `${JSON.stringify(report)}\n` : formatShopReport(report));
    return shopExitCode(report);
  } catch (error) {
    // A `RangeError` means that an option does not fit the market, such as an unknown item.
    if (error instanceof RangeError) throw usageFailure(`${replaceControlCharacters(error.message)}.`);
    if (error instanceof ClientFailure) throw explainStartFailure(options.url, error);
    throw error;
  }
}
