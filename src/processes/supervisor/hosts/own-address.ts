/** Finds the address at which other hosts reach this one. */
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { usageFailure } from "../../../lib/command-line/command-failure.ts";
import { type EngineAddress, parseEngineUrl } from "../../../replication/external/port/engine-url.ts";

const connectTimeoutMs = 1_000;
const connectAttemptsMax = 10;

/**
 * Connects to the given machine, and returns the connection's local IP address. Returns `undefined` if the machine is
 * unreachable.
 */
async function localAddressTowards({
  host,
  port,
}: EngineAddress["endpoints"][number]): Promise<string | undefined> {
  const socket = connect({ host, port, timeout: connectTimeoutMs });
  socket.on("timeout", () => socket.destroy(new Error("timed out")));
  try {
    await once(socket, "connect");
    return socket.localAddress?.replace(/^::ffff:/, "");
  } catch {
    return undefined;
  } finally {
    socket.destroy();
  }
}

/**
 * Finds this host's IP address by connecting to the external engine (etcd or PostgreSQL) and reading the connection's
 * local address. It returns a loopback address only if all reachable engine nodes are on loopback. If no node can be
 * reached, it throws `CommandFailure` instead of guessing, because other hosts could not connect to a wrong address.
 */
export async function detectOwnAddress(url: string): Promise<string> {
  const parsed = parseEngineUrl(url);
  const endpoints = typeof parsed === "string" ? [] : parsed.endpoints;
  const isLoopback = (address: string): boolean => address === "::1" || address.startsWith("127.");
  for (let left = connectAttemptsMax; left > 0; left--) {
    const found = (await Promise.all(endpoints.map(localAddressTowards))).filter(
      (address) => address !== undefined,
    );
    if (found.length > 0) return found.find((address) => !isLoopback(address)) ?? "127.0.0.1";
    await sleep(connectTimeoutMs);
  }
  throw usageFailure(
    "None of the etcd or PostgreSQL servers that keep the log can be reached.",
    "Start those servers first, or give this host's address with --host-address.",
  );
}
