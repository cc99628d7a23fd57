/**
 * A program that plays a growing crowd of browsers on loopback. Each joins the queue after a preflight, obeys `retryIn`, and
 * keeps its connection until the market closes it. Every TLS handshake is a full one.
 *
 * It first finds how fast buyers can join, and says when that is done. From then on, new buyers join whenever the crowd's new
 * connections stay below a share of that rate, and no request waits for another's reply. Its second message is the result.
 */
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectTls, createSecureContext } from "node:tls";
import { buyerToken } from "./buyer-token.ts";
import { pollRequest, preflight } from "./page-requests.ts";

export interface CrowdOptions {
  readonly port: number;
  /** Of the key that signs tokens. */
  readonly secret: string;
  /** The market's certificate, if it speaks TLS. */
  readonly ca: string | undefined;
  readonly seconds: number;
}

export interface CrowdResult {
  /** Those who got every answer in time. */
  readonly buyers: number;
  readonly polls: number;
  /** How many were opened. */
  readonly connections: number;
  /** Buyers who got an error, or an answer so late that a front-end may count them as gone. */
  readonly errors: number;
}

const buyersMax = 1_000_000;
const inFlightMax = 2_000;
/** While so many requests are unanswered, nobody joins. */
const joiningMax = 32;
const loadShare = 0.8;
const calibrationMs = 3_000;
const lateMs = 3_000;
const tickMs = 5;

interface Buyer {
  readonly token: string;
  ticket: string | undefined;
  socket: Socket | undefined;
  dueMs: number;
  awaits: "preflight" | "poll" | undefined;
}

const { port, secret, ca, seconds } = JSON.parse(process.argv[2] ?? "") as CrowdOptions;
const secureContext = ca === undefined ? undefined : createSecureContext({ ca });
const address = { host: "127.0.0.1", port };
const counts = { buyers: 0, polls: 0, connections: 0, errors: 0 };
const dueByTick = new Map<number, Buyer[]>();
let [nextTick, inFlight] = [0, 0];

function open(buyer: Buyer): Socket {
  counts.connections++;
  const socket = secureContext
    ? connectTls({ ...address, secureContext, servername: "localhost" })
    : connect(address);
  // On loopback, a short reply arrives in one piece.
  socket.on("data", (chunk: Buffer) => received(buyer, chunk.toString("latin1")));
  socket.on("error", () => undefined);
  return socket.on("close", () => {
    if (buyer.socket !== socket) return;
    buyer.socket = undefined;
    if (buyer.awaits !== undefined) received(buyer, "");
  });
}

function send(buyer: Buyer, what: "preflight" | "poll"): void {
  buyer.awaits = what;
  buyer.socket ??= open(buyer);
  buyer.socket.write(
    what === "poll" ? pollRequest(buyer.token, JSON.stringify({ ticket: buyer.ticket })) : preflight,
    "latin1",
  );
}

function received(buyer: Buyer, reply: string): void {
  const isGood = reply.startsWith("HTTP/1.1 200") && performance.now() < buyer.dueMs + lateMs;
  if (!isGood || reply.includes("Connection: close")) {
    buyer.socket?.destroy();
    buyer.socket = undefined;
  }
  if (isGood && buyer.awaits === "preflight") {
    send(buyer, "poll");
    return;
  }
  buyer.awaits = undefined;
  inFlight--;
  counts[isGood ? "polls" : "errors"]++;
  if (!isGood) return;
  const { data } = JSON.parse(reply.slice(reply.indexOf("\r\n\r\n"))) as {
    data: { ticket: string; retryIn: number };
  };
  buyer.ticket ??= data.ticket;
  buyer.dueMs = performance.now() + 1_000 * data.retryIn;
  const tick = Math.ceil(buyer.dueMs / tickMs);
  if (dueByTick.get(tick)?.push(buyer) === undefined) dueByTick.set(tick, [buyer]);
}

function visit(buyer: Buyer): void {
  if (inFlight >= inFlightMax) {
    counts.errors++;
    return;
  }
  inFlight++;
  send(buyer, buyer.ticket === undefined ? "preflight" : "poll");
}

/** Resolves to the connections that it opened in a millisecond. */
async function play(durationMs: number, connectionsPerMs: number): Promise<number> {
  const beganMs = performance.now();
  Object.assign(counts, { polls: 0, connections: 0 });
  for (let nowMs = beganMs; nowMs < beganMs + durationMs; nowMs = performance.now()) {
    for (; nextTick <= nowMs / tickMs; nextTick++) {
      dueByTick.get(nextTick)?.forEach(visit);
      dueByTick.delete(nextTick);
    }
    while (
      inFlight < joiningMax &&
      counts.connections < (nowMs - beganMs) * connectionsPerMs &&
      counts.buyers < buyersMax
    ) {
      const token = buyerToken(secret, `browser-${counts.buyers++}`, Date.now() + 3_600_000);
      visit({ token, ticket: undefined, socket: undefined, dueMs: nowMs, awaits: undefined });
    }
    await sleep(1);
  }
  return counts.connections / durationMs;
}

process.once("disconnect", () => process.exit(0));
// The first pass compiles the code on both sides.
await play(calibrationMs, Number.POSITIVE_INFINITY);
const fullRate = await play(calibrationMs, Number.POSITIVE_INFINITY);
process.send?.({ isCalibrated: true });
await play(1_000 * seconds, loadShare * fullRate);
process.send?.({ ...counts, buyers: counts.buyers - counts.errors - inFlight } satisfies CrowdResult);
