/**
 * Abusive load patterns that could keep a front-end from serving well-behaved clients. Each runs until it is stopped,
 * and counts its sockets or connections. Each is small enough for a few processes to generate, because the aim is to
 * find missing limits, not to saturate the machine.
 */
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

export interface Overload {
  readonly name: string;
  /** What the overload counts for the report, such as "sockets" or "connections". */
  readonly unit: string;
  /** Runs until `signal` is aborted. */
  run(port: number, signal: AbortSignal, count: () => void): Promise<void>;
}

/**
 * How many slow sockets stay open at once. The number is below both the usual limit on open files and the front-end's
 * connection limit.
 */
const slowSocketCount = 15_000;
const orderBody = '{"name":"Anvil","quantity":1}';
const commonHeaders = "Host: fuzz\r\nContent-Type: application/json\r\n";

/** Opens a connection, and calls `greet` once it is established. Resolves when it has closed, for whatever reason. */
function openConnection(port: number, open: Set<Socket>, greet: (socket: Socket) => void): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    open.add(socket);
    socket.once("connect", () => greet(socket));
    socket.on("error", () => undefined);
    socket.resume();
    socket.once("close", () => {
      open.delete(socket);
      resolve();
    });
  });
}

/** Calls `act` in `lanes` concurrent loops, at most `perSecond` times a second in total, until `signal` is aborted. */
async function repeatAtRate(
  lanes: number,
  perSecond: number,
  signal: AbortSignal,
  act: (number: number) => Promise<void>,
): Promise<void> {
  let number = 0;
  const lane = async (): Promise<void> => {
    while (!signal.aborted) {
      const next = sleep((1_000 * lanes) / perSecond);
      await act(number++);
      await next;
    }
  };
  await Promise.all(Array.from({ length: lanes }, lane));
}

/**
 * Creates an overload of many sockets that send nothing, or drip one byte a second of a request that never ends.
 * Sockets that the server closes are replaced.
 */
function slowClientOverload(name: string, says: string): Overload {
  return {
    name,
    unit: "sockets",
    run: async (port, signal, count) => {
      const open = new Set<Socket>();
      const greet = (socket: Socket): void => {
        socket.write(says);
        if (says === "") return;
        // Each socket has its own timer, like a separate client. Writing to all at once would be a burst instead.
        const drip = setInterval(() => socket.write("x"), 1_000);
        socket.once("close", () => clearInterval(drip));
      };
      try {
        while (!signal.aborted) {
          // Open the sockets gradually, because opening all at once is a different load pattern.
          for (let i = 0; i < 100 && open.size < slowSocketCount; i++) {
            count();
            void openConnection(port, open, greet);
          }
          await sleep(50);
        }
      } finally {
        for (const socket of open) socket.destroy();
      }
    },
  };
}

/** Creates an overload of connections that each send one message, and wait until the server closes them. */
function oneMessageOverload(
  name: string,
  unit: string,
  lanes: number,
  perSecond: number,
  bytes: () => string,
): Overload {
  return {
    name,
    unit,
    run: async (port, signal, count) => {
      const open = new Set<Socket>();
      const over = (): void => {
        for (const socket of open) socket.destroy();
      };
      signal.addEventListener("abort", over);
      await repeatAtRate(lanes, perSecond, signal, async () => {
        count();
        await openConnection(port, open, (socket) => socket.end(bytes()));
      });
    },
  };
}

let nextKeyNumber = 0;

function keyedOrderRequests(key: (number: number) => string): string {
  const one = (): string =>
    `POST /orders HTTP/1.1\r\n${commonHeaders}Idempotency-Key: ${key(nextKeyNumber++)}\r\nContent-Length: ${orderBody.length}\r\n\r\n${orderBody}`;
  return Array.from({ length: 20 }, one).join("");
}

const mebibyte = 1024 * 1024;
const manyHeaders = Array.from({ length: 4_000 }, (_, i) => `X-${i}: bomb\r\n`).join("");
const oversizedBody = " ".repeat(4 * mebibyte + 1);
const deeplyNestedJson = `${"[".repeat(2 * mebibyte)}${"]".repeat(2 * mebibyte - 1)}`;
const orderRequestHead = (length: number): string =>
  `POST /orders HTTP/1.1\r\n${commonHeaders}Content-Length: ${length}\r\n\r\n`;

export const overloads: readonly Overload[] = [
  slowClientOverload("silent sockets", ""),
  slowClientOverload("slow sockets", "GET /wares HTTP/1.1\r\nX: "),
  oneMessageOverload("header bombs", "connections", 8, 100, () => `GET / HTTP/1.1\r\n${manyHeaders}\r\n`),
  oneMessageOverload(
    "body bombs",
    "connections",
    2,
    4,
    () => orderRequestHead(oversizedBody.length) + oversizedBody,
  ),
  oneMessageOverload(
    "nested bodies",
    "connections",
    1,
    1,
    () => orderRequestHead(deeplyNestedJson.length) + deeplyNestedJson,
  ),
  oneMessageOverload("key flood", "connections of 20 orders", 2, 20, () =>
    keyedOrderRequests((n) => `flood-${n}`),
  ),
  oneMessageOverload("keys of one prefix", "connections of 20 orders", 2, 20, () =>
    keyedOrderRequests((n) => `${"p".repeat(240)}${n}`),
  ),
  oneMessageOverload("connection churn", "connections", 8, 400, () => ""),
];

/**
 * When run as a program, runs the named overload against the given port until standard input closes, then prints its
 * count.
 */
if (import.meta.main) {
  const [name, port] = process.argv.slice(2);
  const overload = overloads.find((one) => one.name === name);
  if (overload === undefined) throw new Error(`no overload ${name}`);
  const stop = new AbortController();
  let count = 0;
  process.stdin.resume().once("end", () => stop.abort());
  await overload.run(Number(port), stop.signal, () => {
    count++;
  });
  process.stdout.write(`${count}`, () => process.exit());
}
