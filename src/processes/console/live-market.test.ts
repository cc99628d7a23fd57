import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { makeClusterStatus } from "../../health/cluster.test-support.ts";
import type { Frame } from "../../ui/model/frames.ts";
import { ControlServer } from "../supervisor/control/control-server.ts";
import { writeSupervisorFile } from "../supervisor/data-directory/supervisor-file.ts";
import { LiveMarket } from "./live-market.ts";

/** Starts a fake supervisor for the data directory. It answers only status requests. */
async function startSupervisor(directory: string): Promise<ControlServer> {
  const socket = join(directory, "control.sock");
  const server = await ControlServer.open(socket, {
    request: async () => ({ kind: "status", cluster: makeClusterStatus() }),
    watched: () => undefined,
  });
  const settings = [{ name: "card-refunds", value: null, source: "default" }] as const;
  writeSupervisorFile(directory, {
    pid: process.pid,
    run: "run",
    socket,
    url: "http://127.0.0.1:9",
    settings,
  });
  return server;
}

/** Subscribes to `live`, and returns a function that waits for the next frame of a given kind. */
function createFrameWaiter(t: TestContext, live: LiveMarket): (kind: Frame["kind"]) => Promise<void> {
  let wanted: { readonly kind: Frame["kind"]; readonly seen: () => void } | undefined;
  const leave = live.subscribe(({ kind }) => kind === wanted?.kind && wanted.seen());
  t.after(leave);
  return async (kind) => {
    const { promise, resolve } = Promise.withResolvers<void>();
    wanted = { kind, seen: resolve };
    await promise;
  };
}

test("an open console page is notified when the market stops, and again when it restarts", {
  timeout: 20_000,
}, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-live-"));
  t.after(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, "logs"));
  const names = { market: "stocks", resource: "stocks", command: "bazaar SUBCOMMAND", data: "data" };
  const rights = { control: false, lab: false };
  const live = new LiveMarket({
    directory,
    first: { kind: "market", at: 0, ...names, topics: [], decimals: 2 },
    rights: () => rights,
    readEvents: () => ({ add: () => undefined, take: () => [] }),
    metrics: async () => "",
  });
  const first = await startSupervisor(directory);
  const next = createFrameWaiter(t, live);
  await next("status");
  await first.close();
  await next("ended");
  const second = await startSupervisor(directory);
  t.after(() => second.close());
  await next("status");
  const kinds: string[] = [];
  live.subscribe(({ kind }) => kinds.push(kind))();
  assert.ok(
    kinds.includes("status") && !kinds.includes("ended"),
    "a new page is not told of the earlier end",
  );
});
