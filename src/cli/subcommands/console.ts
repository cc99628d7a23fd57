/**
 * `console`: serves a web page that shows a running market. `up` also starts this subcommand, when the console address
 * that it printed is first visited. In that case the supervisor accepts the connections and passes them to this
 * process.
 */

import { randomBytes } from "node:crypto";
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { relative, resolve } from "node:path";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { commandUnderScript } from "../../lib/command-to-type.ts";
import { systemErrorCode } from "../../lib/failure.ts";
import { listen, portOf } from "../../lib/net/server-socket.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { marketDecimals } from "../../market/definition/currency.ts";
import { connectionMessage, readyMessage } from "../../processes/console/console-port.ts";
import { createConsoleServer, type LabRequestHandler } from "../../processes/console/console-server.ts";
import { type EventFormatter, LiveMarket } from "../../processes/console/live-market.ts";
import { traceOrder } from "../../processes/console/order-trace.ts";
import { askStatus, NotRunning } from "../../processes/supervisor/control/control-client.ts";
import type { OperatorClient } from "../../processes/supervisor/control/running-market.ts";
import {
  createOperatorClient,
  operatorToken,
  runningMarketUrl,
} from "../../processes/supervisor/control/running-market.ts";
import { readClusterFile } from "../../processes/supervisor/data-directory/data-directory.ts";
import { readSupervisorFile } from "../../processes/supervisor/data-directory/supervisor-file.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import { watchTopics } from "../../protocol/timeline.ts";
import type { ConsolePermissions } from "../../ui/model/frames.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { commitProgressFromStatus, EventSorter, EventSummarizer } from "../output/event-summary.ts";
import { eventParts } from "../output/event-text.ts";
import { onStopSignals } from "../output/stop-signals.ts";
import { loadLab } from "../programs/load-lab.ts";
import { consoleSampleVariable, consoleTokenVariable } from "../startup/open-console.ts";
import { isStillSample } from "../startup/sample-market.ts";

const host = "127.0.0.1";
/** A console process started by `up` exits after this long without a viewer, unless it has timed an order. */
const idleTimeoutMs = 60_000;
const idlePollMs = 5_000;
/** The timeout for `/metrics`. A paused front-end accepts requests but never answers them. */
const metricsTimeoutMs = 1_000;

/** Creates a reader that sorts, combines and formats events for the console's timeline, in the same way as `watch`. */
function createEventReader(cluster: ClusterStatus | undefined): EventFormatter {
  const sorter = new EventSorter();
  const summary = new EventSummarizer(commitProgressFromStatus(cluster));
  return {
    add: (event, nowMs) => sorter.add(event, nowMs),
    take: (nowMs) => summary.linesToShow(sorter.takeReady(nowMs), nowMs).map(eventParts),
  };
}

/**
 * Returns the command line that the console suggests to the user for this market, with the placeholder `SUBCOMMAND`.
 */
function commandTemplate(data: string): string {
  // A user who ran `npm start` has a source checkout, so suggest `npm run bazaar -- …`, as the documentation does.
  const script = process.env.npm_lifecycle_event === "start" ? "bazaar" : process.env.npm_lifecycle_event;
  const command = commandUnderScript("SUBCOMMAND", script);
  return data === "data" ? command : `${command} --data ${data}`;
}

/**
 * Returns a function that sends API requests to the market, even after a restart has changed its address. It rereads
 * the supervisor's file in the data directory for each request, because asking the supervisor would be slower.
 */
function currentMarketClient(data: string): OperatorClient {
  let known: { readonly run: string; readonly send: OperatorClient } | undefined;
  return async (path, init) => {
    const run = readSupervisorFile(resolve(data))?.run;
    if (run === undefined || known?.run !== run)
      known = { run: run ?? "", send: await createOperatorClient(data) };
    return await known.send(path, init);
  };
}

/**
 * Serves the browser connections that the supervisor accepts and passes to this process, until the supervisor exits or
 * the console is idle.
 */
async function serveForwardedConnections(server: Server, live: LiveMarket): Promise<void> {
  const { promise, resolve: end } = Promise.withResolvers<void>();
  let usedAt = performance.now();
  process.on("message", (message, socket) => {
    if (message !== connectionMessage || socket === undefined) return;
    usedAt = performance.now();
    server.emit("connection", socket);
    (socket as Socket).resume();
  });
  process.once("disconnect", () => end());
  setInterval(() => {
    if (live.isWatched || live.hasTimings) usedAt = performance.now();
    else if (performance.now() - usedAt > idleTimeoutMs) end();
  }, idlePollMs);
  process.send?.(readyMessage);
  await promise;
}

async function attachLab(
  data: string,
  resource: string,
  live: LiveMarket,
  rights: () => ConsolePermissions,
): Promise<LabRequestHandler> {
  const { openLab } = await (await loadLab()).loadConsole();
  let url = await runningMarketUrl(data);
  const lab = openLab(resolve(data), {
    // `url` and `token` are getters, because after a restart the market has another token, and may have another
    // address.
    get url() {
      url = readSupervisorFile(resolve(data))?.url ?? url;
      return url;
    },
    get token() {
      return operatorToken(data);
    },
    resource,
    publish: (frame) => live.publish(frame),
    isWatched: () => live.isWatched && rights().lab,
  });
  live.observe(lab.observe);
  return lab.request;
}

interface FoundMarket {
  readonly name: string;
  readonly resource: string;
  readonly decimals: number;
  readonly isRunning: boolean;
}

/** Finds a running market, or a stopped one whose history the page can replay. Throws `NotRunning` if the directory has no market. */
async function findMarket(directory: string): Promise<FoundMarket> {
  const cluster = readClusterFile(directory);
  const decimals = cluster?.kind === "valid" ? marketDecimals(cluster.file.market) : 2;
  try {
    const { market: name, resource } = await askStatus(directory);
    return { name, resource, decimals, isRunning: true };
  } catch (error) {
    if (!(error instanceof NotRunning) || cluster?.kind !== "valid") throw error;
    const { name, resource } = cluster.file.market;
    return { name, resource, decimals, isRunning: false };
  }
}

/**
 * Hides Node's warning that type stripping is experimental. The console uses that feature to serve the page's
 * TypeScript files.
 */
function hideExperimentalWarnings(): void {
  process.removeAllListeners("warning");
  process.on("warning", ({ name, message }) => {
    if (name !== "ExperimentalWarning") process.stderr.write(`${name}: ${message}\n`);
  });
}

export async function run(flags: FlagsOf<"console">): Promise<ExitCode> {
  const { data, port } = flags;
  const directory = resolve(data);
  const { name, resource, decimals, isRunning } = await findMarket(directory);
  const market = currentMarketClient(data);
  const rights = (): ConsolePermissions =>
    isRunning && process.env[consoleSampleVariable] === "true" && isStillSample(directory)
      ? { control: true, lab: true, isSample: true }
      : { control: isRunning && flags.control, lab: isRunning && flags.lab };
  const inside = relative(process.cwd(), directory);
  const shownData = quoteForShell(inside === "" || inside.startsWith("..") ? directory : inside);
  const live = new LiveMarket({
    directory,
    first: {
      kind: "market",
      at: 0,
      market: name,
      resource,
      topics: watchTopics,
      command: commandTemplate(shownData),
      data: shownData,
      decimals,
    },
    rights,
    readEvents: createEventReader,
    metrics: async () =>
      await (await market("metrics", { signal: AbortSignal.timeout(metricsTimeoutMs) })).text(),
  });
  const lab = rights().lab ? await attachLab(data, resource, live, rights) : undefined;
  const token = process.env[consoleTokenVariable] || randomBytes(16).toString("base64url");
  const server = createConsoleServer({
    token,
    rights,
    resource,
    live,
    market,
    trace: (order) => traceOrder(directory, market, live, order),
    lab,
  });
  if (process.send !== undefined) {
    await serveForwardedConnections(server, live);
    process.exit(exitCodes.ok);
  }
  hideExperimentalWarnings();
  await listen(server, { host, port }).catch((error: unknown) => {
    throw usageFailure(
      `Port ${port} cannot be used: ${systemErrorCode(error)}.`,
      "Choose another one with --port N.",
    );
  });
  process.stdout.write(`console     http://${host}:${portOf(server)}/#${token}\n`);
  const ended = Promise.withResolvers<void>();
  onStopSignals({ stop: () => ended.resolve(), kill: () => process.exit(exitCodes.ok) });
  await ended.promise;
  process.exit(exitCodes.ok);
}
