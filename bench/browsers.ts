/**
 * A load generator that simulates a crowd of browsers waiting in a sale's queue, over loopback. Each browser sends one
 * CORS preflight, polls again after the `retryIn` of each reply, and keeps its connection until the market closes it.
 * TLS sessions are never resumed.
 *
 * The program first ramps the crowd up, and tells its parent process when that is done. It then measures, and sends the
 * result as a second message. Buyers poll on schedule, however many requests are unanswered. Most polling intervals are
 * longer than the measurement, so new browsers join during it until the poll rate equals the crowd's long-run rate. A
 * join costs the market more than a poll.
 */
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectTls, createSecureContext } from "node:tls";
import { createBuyerToken } from "../lab/harness/buyer-token.ts";
import { pollRequest, preflightRequest } from "./page-requests.ts";

export interface CrowdOptions {
  readonly port: number;
  /** The secret of the API key that signs the buyers' tokens. */
  readonly secret: string;
  /** The market's TLS certificate, or undefined for plain HTTP. */
  readonly ca: string | undefined;
  readonly seconds: number;
}

export interface CrowdResult {
  /** The number of buyers who got every answer in time. */
  readonly buyers: number;
  readonly polls: number;
  /**
   * The polls per second that the final crowd would send if nobody else joined, computed from each buyer's last
   * `retryIn`.
   */
  readonly demand: number;
  /** The number of connections that were opened. */
  readonly connections: number;
  /**
   * The number of buyers who got an error, or an answer so late that a front-end may assume that they left the queue.
   */
  readonly errors: number;
}

/**
 * The ramp-up ends when the crowd's size reaches `buyers`, or after the measurement's duration multiplied by `times`.
 */
const rampUpLimits = { buyers: 200_000, times: 2.5 } as const;
/**
 * Limits the crowd's growth per second to a fixed number (`buyers`) or a fraction of its size (`share`), whichever is
 * greater. Faster growth would cause bursts, because buyers who join together also poll together.
 */
const crowdGrowthLimits = { buyers: 600, share: 0.05 } as const;
const inFlightMax = 2_000;
/** No buyer joins while this many requests are unanswered. */
const inFlightMaxForJoining = 32;
const replyDeadlineMs = 3_000;
const tickMs = 5;

interface Buyer {
  readonly token: string;
  readonly number: number;
  ticket: string | undefined;
  /** This buyer's polls per second, which `CrowdResult.demand` sums up. */
  demand: number;
  socket: Socket | undefined;
  dueMs: number;
  hasSentPreflight: boolean;
  awaits: "preflight" | "poll" | undefined;
}

const { port, secret, ca, seconds } = JSON.parse(process.argv[2] ?? "") as CrowdOptions;
const secureContext = ca === undefined ? undefined : createSecureContext({ ca });
const readBuffer = Buffer.alloc(16_384);
const crowdCounts = { buyers: 0, polls: 0, demand: 0, connections: 0, errors: 0 };
const buyersDueByTick = new Map<number, Buyer[]>();
let [nextTick, inFlight] = [0, 0];

function openConnection(buyer: Buyer): Socket {
  crowdCounts.connections++;
  let isUsed = false;
  // On loopback, a short reply arrives in one read, so no reassembly is needed.
  const callback = (bytes: number): boolean => {
    isUsed = true;
    handleReply(buyer, readBuffer.toString("latin1", 0, bytes));
    return true;
  };
  // Each buyer connects from a different loopback address, because a single address would run out of ports.
  const localAddress = `127.${1 + (buyer.number >> 16)}.${(buyer.number >> 8) & 255}.${buyer.number & 255}`;
  const options = { host: "127.0.0.1", port, localAddress, onread: { buffer: readBuffer, callback } };
  const socket = secureContext
    ? connectTls({ ...options, secureContext, servername: "localhost" })
    : connect(options);
  socket.on("error", () => undefined);
  return socket.on("close", () => {
    if (buyer.socket !== socket) return;
    buyer.socket = undefined;
    if (buyer.awaits === undefined) return;
    // A browser retries a request if the server closed the keep-alive connection just as the request was sent.
    if (isUsed) sendRequest(buyer, buyer.awaits);
    else handleReply(buyer, "");
  });
}

function sendRequest(buyer: Buyer, what: "preflight" | "poll"): void {
  buyer.awaits = what;
  buyer.socket ??= openConnection(buyer);
  buyer.socket.write(
    what === "poll" ? pollRequest(buyer.token, JSON.stringify({ ticket: buyer.ticket })) : preflightRequest,
    "latin1",
  );
}

function handleReply(buyer: Buyer, reply: string): void {
  const isGood = reply.startsWith("HTTP/1.1 200") && performance.now() < buyer.dueMs + replyDeadlineMs;
  if (!isGood || reply.includes("Connection: close")) {
    buyer.socket?.destroy();
    buyer.socket = undefined;
  }
  if (isGood && buyer.awaits === "preflight") {
    sendRequest(buyer, "poll");
    return;
  }
  buyer.awaits = undefined;
  inFlight--;
  crowdCounts[isGood ? "polls" : "errors"]++;
  if (!isGood) return;
  const { data } = JSON.parse(reply.slice(reply.indexOf("\r\n\r\n"))) as {
    data: { ticket: string; retryIn: number };
  };
  buyer.ticket = data.ticket;
  crowdCounts.demand += 1 / data.retryIn - buyer.demand;
  buyer.demand = 1 / data.retryIn;
  buyer.dueMs = performance.now() + 1_000 * data.retryIn;
  const tick = Math.ceil(buyer.dueMs / tickMs);
  if (buyersDueByTick.get(tick)?.push(buyer) === undefined) buyersDueByTick.set(tick, [buyer]);
}

function startPoll(buyer: Buyer): void {
  if (inFlight >= inFlightMax) {
    crowdCounts.errors++;
    return;
  }
  inFlight++;
  sendRequest(buyer, buyer.hasSentPreflight ? "poll" : "preflight");
  buyer.hasSentPreflight = true;
}

/** Idle connections from the simulated shop server to the market. */
const shopSockets: Socket[] = [];

/**
 * Adds a buyer to the queue with a request from the shop's server, which is much faster than joining from a browser.
 */
function joinThroughShop(buyer: Buyer): void {
  const socket = shopSockets.shift() ?? connect(port, "127.0.0.1").on("error", () => undefined);
  inFlight++;
  socket.write(pollRequest(secret, `{"customer":"browser-${buyer.number}"}`), "latin1");
  socket.once("data", (chunk: Buffer) => {
    shopSockets.push(socket);
    handleReply(buyer, chunk.toString("latin1"));
  });
}

function newBuyer(): Buyer {
  const number = crowdCounts.buyers++;
  const token = createBuyerToken(secret, `browser-${number}`, Date.now() + 3_600_000);
  return {
    token,
    number,
    ticket: undefined,
    demand: 0,
    socket: undefined,
    dueMs: performance.now(),
    hasSentPreflight: false,
    awaits: undefined,
  };
}

/**
 * Sends each buyer's polls when they are due. The generator yields about every millisecond, and its value is the time
 * since the previous yield, in seconds.
 */
async function* sendDuePolls(durationSeconds: number): AsyncGenerator<number> {
  let nowMs = performance.now();
  for (const endMs = nowMs + 1_000 * durationSeconds; nowMs < endMs; await sleep(1)) {
    const lastMs = nowMs;
    nowMs = performance.now();
    for (; nextTick <= nowMs / tickMs; nextTick++) {
      buyersDueByTick.get(nextTick)?.forEach(startPoll);
      buyersDueByTick.delete(nextTick);
    }
    yield (nowMs - lastMs) / 1_000;
  }
}

async function rampUpCrowd(): Promise<void> {
  // With TLS, a crowd must not grow faster than this machine can complete its handshakes.
  const join = secureContext ? startPoll : joinThroughShop;
  let allowed = 0;
  for await (const passed of sendDuePolls(rampUpLimits.times * seconds)) {
    if (crowdCounts.buyers >= rampUpLimits.buyers) return;
    allowed = Math.min(
      inFlightMaxForJoining,
      allowed + passed * Math.max(crowdGrowthLimits.buyers, crowdGrowthLimits.share * crowdCounts.buyers),
    );
    for (; allowed >= 1 && inFlight < inFlightMaxForJoining; allowed--) join(newBuyer());
  }
}

async function measureCrowd(): Promise<void> {
  Object.assign(crowdCounts, { polls: 0, connections: 0 });
  let needed = 0;
  for await (const passed of sendDuePolls(seconds)) {
    needed += passed * crowdCounts.demand;
    while (inFlight < inFlightMaxForJoining && crowdCounts.polls + inFlight < needed) startPoll(newBuyer());
  }
}

process.once("disconnect", () => process.exit(0));
await rampUpCrowd();
process.send?.({ hasGathered: true });
await measureCrowd();
process.send?.({
  ...crowdCounts,
  buyers: crowdCounts.buyers - crowdCounts.errors - inFlight,
} satisfies CrowdResult);
