/**
 * `doctor`: reads the status, metrics and settings of the running market without changing anything, runs the checks in
 * doctor-checks.ts on them, and prints the findings.
 */

import { type ExecFileException, execFile } from "node:child_process";
import type { StatsFs } from "node:fs";
import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { promisify } from "node:util";
import type { components } from "../../client/api.generated.ts";
import { type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import {
  askStatus,
  askSupervisor,
  askSupervisorOrThrow,
} from "../../processes/supervisor/control/control-client.ts";
import { errorMessageOf, requestAsOperator } from "../../processes/supervisor/control/running-market.ts";
import {
  readClusterFile,
  readCourseClusterFile,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import { freeSpaceOf } from "../../processes/supervisor/data-directory/disk-usage.ts";
import { fileSystemProblem } from "../../processes/supervisor/data-directory/file-system.ts";
import { outerDataDirectory } from "../../processes/supervisor/data-directory/successor.ts";
import { isUrl } from "../../storage/archive/objects/location.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { type DoctorFacts, type DoctorReport, diagnose } from "../diagnosis/doctor-checks.ts";
import { examineNextStart } from "../diagnosis/next-start.ts";
import { listSetAsideData } from "../diagnosis/set-aside-data.ts";
import { failedMarketAdvice } from "../diagnosis/stopped-market.ts";
import { offerLagSeconds } from "../diagnosis/webhook-checks.ts";
import { shopPaths } from "../new-shop/shop-files.ts";

/** The timeout for API requests. It is needed because a paused front-end accepts the connection, but never answers. */
const replyTimeoutMs = 10_000;

/** Lists are read only up to this length, because `doctor` may run during a load peak. */
const listedRowsMax = 10_000;

type Api = components["schemas"];

interface Reply<Data> {
  readonly data: Data;
  readonly next?: string | null;
}

/** Returns an API reply, or an error message. */
async function fetchReply<Data>(data: string, path: string): Promise<Reply<Data> | string> {
  if (readCourseClusterFile(data) !== undefined) return "A published protocol has no such route.";
  try {
    const response = await requestAsOperator(data, path, { signal: AbortSignal.timeout(replyTimeoutMs) });
    return response.ok ? ((await response.json()) as Reply<Data>) : await errorMessageOf(response);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

async function fetchData<Data>(data: string, path: string): Promise<Data | string> {
  const reply = await fetchReply<Data>(data, path);
  return typeof reply === "string" ? reply : reply.data;
}

async function fetchRows<Row>(data: string, path: string): Promise<readonly Row[] | string> {
  const rows: Row[] = [];
  for (let cursor = ""; ;) {
    const page = await fetchReply<readonly Row[]>(data, `${path}?limit=1000${cursor}`);
    if (typeof page === "string") return page;
    rows.push(...page.data);
    if (!page.next || rows.length >= listedRowsMax) return rows;
    cursor = `&after=${page.next}`;
  }
}

/** Returns the durations of the offers that waiting customers will get, and of the open ones. */
async function fetchOfferSeconds(data: string): Promise<readonly number[] | string> {
  const entries = await fetchRows<Api["WaitingListEntry"]>(data, "-/waiting-list");
  if (typeof entries === "string") return entries;
  const holds = await fetchRows<Api["Hold"]>(data, "holds");
  if (typeof holds === "string") return holds;
  return [
    ...entries.flatMap(({ expiresIn }) => expiresIn ?? []),
    ...holds
      .filter(({ offer }) => offer)
      .map(({ at, expiresAt }) => Math.round((Date.parse(expiresAt) - Date.parse(at)) / 1_000)),
  ];
}

/**
 * Whether the archive is in `init`'s default place, next to the data directory, and on the same disk. Archives
 * elsewhere are not examined, because `stat` on a network mount may hang.
 */
async function isArchiveOnDataDisk(data: string, { processes }: DoctorFacts["cluster"]): Promise<boolean> {
  const beside = resolve(outerDataDirectory(data), "..", shopPaths.archive);
  if (!processes.some(({ archive }) => archive?.location === beside && archive.problem === undefined))
    return false;
  return (await stat(beside).catch(() => undefined))?.dev === (await stat(data)).dev;
}

/** Measures the disk of this host's archive in a child process, because a call that hangs on a mount would keep this one from exiting. */
async function measureArchiveDisk({
  processes,
}: DoctorFacts["cluster"]): Promise<DoctorFacts["archiveDisk"]> {
  const location = processes.find(({ host, archive }) => host === undefined && archive)?.archive?.location;
  if (location === undefined || isUrl(location)) return undefined;
  const words = ["--print", "JSON.stringify({ ...fs.statfsSync(process.argv[1]) })", location];
  try {
    const options = { timeout: replyTimeoutMs, killSignal: "SIGKILL" } as const;
    const disk: StatsFs = JSON.parse((await promisify(execFile)(process.execPath, words, options)).stdout);
    // Some network file systems report no size.
    return disk.blocks > 0 ? freeSpaceOf(disk) : undefined;
  } catch (error) {
    return (error as ExecFileException).killed ? "late" : undefined;
  }
}

async function gatherFacts(data: string): Promise<DoctorFacts> {
  const cluster = await askStatus(data);
  const [metrics, engine, keys, webhooks, access, retiredItems, saleWarnings] = await Promise.all([
    askSupervisorOrThrow(data, { verb: "metrics" }),
    askSupervisor(resolve(data), { verb: "engine-servers" }),
    fetchData<DoctorFacts["keys"]>(data, "-/keys"),
    fetchData<DoctorFacts["webhooks"]>(data, "webhooks"),
    fetchData<DoctorFacts["access"]>(data, "-/access"),
    fetchData<DoctorFacts["retiredItems"]>(data, "-/items?retired=true&limit=1000"),
    fetchData<DoctorFacts["saleWarnings"]>(data, "-/sale-warnings"),
  ]);
  const areOffersLate = typeof webhooks !== "string" && webhooks.some((one) => offerLagSeconds(one) > 0);
  const parsed = readClusterFile(resolve(data));
  return {
    ...{ cluster, keys, webhooks, access, retiredItems, saleWarnings },
    offerSeconds: areOffersLate ? await fetchOfferSeconds(data) : [],
    metrics: metrics.kind === "metrics" ? metrics.processes : [],
    engineServers: engine.kind === "engine-servers" ? engine.servers : undefined,
    engineCountProblem: engine.kind === "engine-servers" ? engine.problem : undefined,
    isEnginePasswordUnused: engine.kind === "engine-servers" ? engine.isPasswordUnused : undefined,
    isArchiveBesideData: await isArchiveOnDataDisk(data, cluster),
    archiveDisk: await measureArchiveDisk(cluster),
    nextStart: cluster.engine === "course" ? undefined : await examineNextStart(data),
    isStaging: parsed?.kind === "valid" && parsed.file.isStaging === true,
    setAside: await listSetAsideData(data),
    fileSystemProblem: fileSystemProblem(resolve(data)),
  };
}

function reportText({ findings, unchecked, passed, webhooks = [] }: DoctorReport): string {
  const lags = webhooks.map(({ id, behindSeconds, failing = [] }) => {
    const lag = behindSeconds === undefined ? "has an unknown lag" : `is ${behindSeconds} s behind`;
    return `webhook ${id} ${lag}${failing.length > 0 ? `; failing changes: ${failing.length}` : ""}`;
  });
  const entries: readonly (readonly (string | undefined)[])[] = [
    ...findings.map(({ severity, topic, title, meaning, advice }) => [
      severity,
      `${topic}: ${title}`,
      meaning,
      ...(advice?.split("\n") ?? []),
    ]),
    ...unchecked.map(({ topic, reason }) => ["unchecked", `${topic}: ${reason}`]),
    ...(lags.length === 0 ? [] : [["lag", ...lags]]),
    ...(passed.length === 0 ? [] : [["ok", passed.join(", ")]]),
  ];
  const paragraphs = entries.map(([label = "", ...lines]) =>
    lines
      .filter((line) => line !== undefined)
      // Text from an engine or a webhook receiver must not send control characters to the terminal.
      .map((line, i) => `${(i === 0 ? label : "").padEnd(10)}${line.replaceAll(/\p{Cc}/gu, " ")}\n`)
      .join(""),
  );
  return paragraphs.join("\n");
}

/** The advised commands name no market, so they mean another one unless they get the flag that `doctor` got. */
export function sameMarketNote(
  { findings }: Pick<DoctorReport, "findings">,
  settings: readonly EffectiveSetting[],
): string {
  const flag = settings.find(({ name, source }) => source === "flag" && ["data", "config"].includes(name));
  if (flag === undefined || findings.every(({ advice }) => advice === undefined)) return "";
  return `\nAdd --${flag.name} ${quoteForShell(`${flag.value}`)} to Bazaar's commands above when you run them on this host, so that they mean this market.\n`;
}

export async function run(
  { data, json }: FlagsOf<"doctor">,
  _: readonly string[],
  settings: readonly EffectiveSetting[],
): Promise<ExitCode> {
  const facts = await gatherFacts(data);
  const report = diagnose(facts);
  process.stdout.write(
    json
      ? `${JSON.stringify(report, undefined, 2)}\n`
      : reportText(report) + sameMarketNote(report, settings),
  );
  if (!json) process.stdout.write(await failedMarketAdvice(data, facts.cluster, settings));
  if (report.findings.some(({ severity }) => severity !== "notice")) return exitCodes.verification;
  return report.unchecked.length > 0 ? exitCodes.failure : exitCodes.ok;
}
