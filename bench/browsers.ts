/**
 * A program that plays a growing crowd of browsers on loopback. Each joins the queue after a preflight, obeys `retryIn`, and
 * keeps its connection until the market closes it. Every TLS handshake is a full one.
 *
 * New buyers join as fast as the market answers them, and those who wait return on time, whatever is unanswered. The program's first
 * message ends the warm-up, and its second is the result.
 */
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectTls, createSecureContext } from "node:tls";
import { buyerToken } from "../lab/harness/buyer-token.ts";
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
  /** The polls a second that the final crowd sends if nobody joins. It follows from the last `retryIn` of each buyer. */
  readonly demand: number;
  /** How many were opened. */
  readonly connections: number;
  /** Buyers who got an error, or an answer so late that a front-end may count them as gone. */
  readonly errors: number;
}

const buyersMax = 1_000_000;
const inFlightMax = 2_000;
/** While so many requests are unanswered, nobody joins. */
const joiningMax = 32;
const warmUpMs = 3_000;
const lateMs = 3_000;
const tickMs = 5;

interface Buyer {
  readonly token: string;
  readonly number: number;
  ticket: string | undefined;
  /** This buyer's part of `CrowdResult.demand`. */
  demand: number;
  socket: Socket | undefined;
  dueMs: number;
  awaits: "preflight" | "poll" | undefined;
}

const { port, secret, ca, seconds } = JSON.parse(process.argv[2] ?? "") as CrowdOptions;
const secureContext = ca === undefined ? undefined : createSecureContext({ ca });
const buffer = Buffer.alloc(16_384);
const counts = { buyers: 0, polls: 0, demand: 0, connections: 0, errors: 0 };
const dueByTick = new Map<number, Buyer[]>();
let [nextTick, inFlight] = [0, 0];

function open(buyer: Buyer): Socket {
  counts.connections++;
  let isUsed = false;
  // On loopback, a short reply arrives in one piece.
  const callback = (bytes: number): boolean => {
    isUsed = true;
    received(buyer, buffer.toString("latin1", 0, bytes));
    return true;
  };
  // Each buyer has a loopback address of their own. One address would run out of ports.
  const localAddress = `127.${1 + (buyer.number >> 16)}.${(buyer.number >> 8) & 255}.${buyer.number & 255}`;
  const options = { host: "127.0.0.1", port, localAddress, onread: { buffer, callback } };
  const socket = secureContext
    ? connectTls({ ...options, secureContext, servername: "localhost" })
    : connect(options);
  socket.on("error", () => undefined);
  return socket.on("close", () => {
    if (buyer.socket !== socket) return;
    buyer.socket = undefined;
    if (buyer.awaits === undefined) return;
    // A browser repeats a request that has crossed the close of a kept connection.
    if (isUsed) send(buyer, buyer.awaits);
    else received(buyer, "");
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
  buyer.ticket = data.ticket;
  counts.demand += 1 / data.retryIn - buyer.demand;
  buyer.demand = 1 / data.retryIn;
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

async function play(durationMs: number): Promise<void> {
  const beganMs = performance.now();
  Object.assign(counts, { polls: 0, connections: 0 });
  for (let nowMs = beganMs; nowMs < beganMs + durationMs; nowMs = performance.now()) {
    for (; nextTick <= nowMs / tickMs; nextTick++) {
      dueByTick.get(nextTick)?.forEach(visit);
      dueByTick.delete(nextTick);
    }
    while (inFlight < joiningMax && counts.buyers < buyersMax) {
      const number = counts.buyers++;
      const token = buyerToken(secret, `browser-${number}`, Date.now() + 3_600_000);
      visit({
        token,
        number,
        ticket: undefined,
        demand: 0,
        socket: undefined,
        dueMs: nowMs,
        awaits: undefined,
      });
    }
    await sleep(1);
  }
}

process.once("disconnect", () => process.exit(0));
await play(warmUpMs);
process.send?.({ isWarm: true });
await play(1_000 * seconds);
process.send?.({ ...counts, buyers: counts.buyers - counts.errors - inFlight } satisfies CrowdResult);
