/**
 * Fuzzes a front-end with many concurrent HTTP connections, each with a sequence of requests (a conversation). Every
 * reply must be well-formed and in order, and every unambiguously framed request must get one. Finally, the market's
 * state is compared with the replies: refused requests must have had no effect.
 */
import assert from "node:assert/strict";
import { connect } from "node:net";
import { setImmediate as turn } from "node:timers/promises";
import { ConfirmedChanges, type FuzzedMarket, readResidentMiB } from "./fuzzed-market.ts";
import { splitBytes } from "./mutations.ts";
import { parseHttpReplies } from "./replies.ts";
import { type Conversation, closingRequest, randomConversations, readApiOperations } from "./requests.ts";
import { type FuzzBudget, type FuzzResult, runCases } from "./target.ts";

const replyTimeoutMs = 40_000;
const concurrentConnections = 16;
/** The average number of requests on one connection. */
const requestsPerConversation = 6;
/**
 * How much each process's memory may grow after the first tenth of the run. Caches and heaps fill up early, so later
 * growth indicates a leak.
 */
const memoryGrowthMiBMax = 192;

/** Sends the pieces over a new connection, and returns all bytes received until the server closes or resets it. */
export async function sendAndReceive(
  port: number,
  pieces: readonly Uint8Array[],
  halfClose: boolean,
): Promise<Buffer> {
  const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true, noDelay: true });
  const received: Buffer[] = [];
  try {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    socket.on("data", (chunk: Buffer) => received.push(chunk));
    socket.on("error", () => undefined);
    // The server half-closes the connection after its last reply.
    socket.once("end", () => resolve());
    socket.once("close", () => resolve());
    const timer = setTimeout(
      () => reject(new Error("the server neither answered nor hung up")),
      replyTimeoutMs,
    );
    for (const piece of pieces) {
      if (!socket.writable) break;
      socket.write(piece);
      await turn();
    }
    if (halfClose) socket.end();
    await promise.finally(() => clearTimeout(timer));
  } finally {
    socket.destroy();
  }
  return Buffer.concat(received);
}

interface ReplyTally {
  requests: number;
  readonly statuses: Map<number, number>;
}

/** Runs a conversation. If it fails, adds the requests that were sent to the error message. */
async function withRequestsInError(
  given: Conversation,
  run: (given: Conversation) => Promise<void>,
): Promise<void> {
  try {
    await run(given);
  } catch (error) {
    const said = given.requests.map(({ bytes }) => formatBytes(bytes)).join("\n      ");
    throw new Error(
      `${String(error)}\n      ${said}\n      cut at ${given.cuts}, half closed: ${given.halfClosed}`,
    );
  }
}

async function runConversation(
  port: number,
  given: Conversation,
  ledger: ConfirmedChanges,
  tally: ReplyTally,
): Promise<void> {
  const clear = given.requests.every(({ framed }) => framed);
  const requests = clear && !given.halfClosed ? [...given.requests, closingRequest] : given.requests;
  const bytes = Buffer.concat(requests.map((request) => request.bytes));
  const received = await sendAndReceive(port, splitBytes(bytes, given.cuts), !clear || given.halfClosed);
  const replies = parseHttpReplies(received, requests);
  tally.requests += requests.length;
  for (const [i, reply] of replies.entries()) {
    tally.statuses.set(reply.status, (tally.statuses.get(reply.status) ?? 0) + 1);
    const request = requests[Math.min(i, requests.length - 1)];
    if (request?.method === "POST" && reply.status === 200) ledger.recordPostReply(reply.body);
    if (request?.method === "PATCH") ledger.recordItemChange(request, reply);
    if (request !== undefined && reply.status === 504) ledger.unknownOutcomeCount += request.changes;
    if (reply.status >= 500 && request?.framed === true) {
      assert.ok(
        request.failures.includes(reply.status),
        `an undocumented ${reply.status} of ${formatBytes(request.bytes)}`,
      );
    }
  }
  const over = replies.findIndex(({ closes }) => closes);
  const framed = requests.filter((request) => request.framed);
  const due = over === -1 ? framed.length : Math.min(over + 1, framed.length);
  for (const { method, changes } of framed.slice(replies.length)) {
    ledger.unknownOutcomeCount += changes;
    if (method === "PATCH") ledger.isStockUncertain = true;
  }
  assert.ok(
    replies.length >= due,
    `${replies.length} replies to ${framed.length} requests: ${formatBytes(bytes)}, got ${formatBytes(received)}`,
  );
  assert.ok(replies.length <= requests.length + 1, "no more replies than requests");
}

const formatBytes = (bytes: Buffer): string => JSON.stringify(bytes.subarray(0, 300).toString("latin1"));

function findExcessMemoryGrowth(
  before: ReadonlyMap<string, number>,
  after: ReadonlyMap<string, number>,
): string[] {
  return [...after]
    .map(([name, mib]) => ({ name, grown: mib - (before.get(name) ?? 0) }))
    .filter(({ grown }) => grown > memoryGrowthMiBMax)
    .map(({ name, grown }) => `${name} grew by ${grown} MiB`);
}

const formatCounts = (map: ReadonlyMap<unknown, number>): string =>
  [...map]
    .sort()
    .map(([key, value]) => `${key}: ${value}`)
    .join(", ");

export async function runHttpTarget(fuzzed: FuzzedMarket, budget: FuzzBudget): Promise<FuzzResult> {
  const given = randomConversations(readApiOperations(await fuzzed.get("/openapi.json")));
  const ledger = new ConfirmedChanges();
  const tally: ReplyTally = { requests: 0, statuses: new Map() };
  const converseOrTell = (conversation: Conversation): Promise<void> =>
    withRequestsInError(conversation, (said) => runConversation(fuzzed.market.port, said, ledger, tally));
  const run = async (share: number, seed: number) => {
    const count = (budget.count / requestsPerConversation) * share;
    const part = { ...budget, seed, count, ms: budget.ms * share };
    const { failures } = await runCases("http", part, given, converseOrTell, concurrentConnections);
    return failures;
  };
  const failures = [...(await run(0.1, budget.seed))];
  const warm = await readResidentMiB(fuzzed);
  if (budget.path === undefined && failures.length === 0)
    failures.push(...(await run(0.9, budget.seed + concurrentConnections)));
  const resident = await readResidentMiB(fuzzed);
  const wrong = [...(await ledger.findDifferences(fuzzed)), ...findExcessMemoryGrowth(warm, resident)];
  failures.push(...wrong.map((what) => ({ what, replay: "" })));
  const figures = {
    replies: formatCounts(tally.statuses),
    effects: `${ledger.placedOrderNumbers.size} orders, ${ledger.addedItemIds.size} items, ${ledger.unknownOutcomeCount} outcomes unknown`,
    "MiB after a tenth": formatCounts(warm),
    "MiB at the end": formatCounts(resident),
    "bound of growth": `${memoryGrowthMiBMax} MiB each`,
  };
  return { count: tally.requests, figures, failures };
}
