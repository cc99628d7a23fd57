/**
 * Tests how subcommands resolve the names `leader` and `followers` during a leadership transfer, and when there is no
 * leader. The replicas are small Node scripts.
 */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { HighestPosition } from "../data-directory/highest-position.ts";
import { type ControlledMarket, handleControlRequest } from "../requests/control-requests.ts";
import { StoreRepair } from "../requests/store-repair.ts";
import { ProcessLog } from "./process-log.ts";
import { processesNamed } from "./process-selection.ts";
import { Supervisor } from "./supervisor.ts";

/**
 * The script of a fake replica. Initially order-1 leads, and is transferring leadership to order-3. To provoke a race,
 * the transfer completes at the moment when the supervisor asks order-1 to remain the leader.
 */
const fakeReplicaScript = `
const { existsSync, writeFileSync } = require("node:fs");
const [, id, handedOver] = process.argv;
const leads = () => id === (existsSync(handedOver) ? "3" : "1");
process.on("message", ({ kind, ticket }) => {
  if (kind === "stop") process.exit(0);
  if (kind === "ask-status") {
    const status = { role: "order", state: leads() ? "leader" : "follower", term: id === "3" && leads() ? 2 : 1 };
    process.send({ kind: "status", ticket, status });
  }
  if (kind === "lead-on") {
    const leadsOn = id !== "1" && leads();
    if (id === "1") writeFileSync(handedOver, "");
    process.send({ kind: "lead-on-answered", ticket, leadsOn });
  }
});
process.on("disconnect", () => process.exit(1));
process.send({ kind: "ready" });
`;

/** Starts a supervisor with three fake replicas, during a leadership transfer. */
async function startDuringLeadershipTransfer(t: TestContext): Promise<Supervisor> {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-named-"));
  const plans = [1, 2, 3].map((id) => {
    const name = `order-${id}`;
    const command = [process.execPath, "-e", fakeReplicaScript, `${id}`, join(directory, "handed-over")];
    const log = new ProcessLog(join(directory, `${name}.log`), name);
    return { name, role: "order", id, host: "127.0.0.1", port: 0, command, log } as const;
  });
  const market = { name: "stocks", resource: "stocks", engine: "embedded" };
  const supervisor = new Supervisor(
    market,
    "no-such-run",
    plans,
    new HighestPosition(directory),
    () => undefined,
  );
  t.after(async () => {
    await supervisor.stop();
    rmSync(directory, { recursive: true, force: true });
  });
  await supervisor.started;
  assert.equal((await supervisor.status()).leader, "order-1");
  return supervisor;
}

const controlledMarket = (supervisor: Supervisor): ControlledMarket => ({
  supervisor,
  repairs: new StoreRepair(supervisor, () => undefined),
  replicas: undefined,
  stop: () => assert.fail("nobody stops it"),
});

test("during a leadership transfer, `cut leader` cuts the links of the new leader", async (t) => {
  const supervisor = await startDuringLeadershipTransfer(t);
  const request = { verb: "cut", a: "leader", b: "followers", oneWay: true } as const;
  const reply = await handleControlRequest(controlledMarket(supervisor), request);
  assert.deepEqual(supervisor.links.cuts, [
    { from: "order-3", to: "order-1" },
    { from: "order-3", to: "order-2" },
  ]);
  assert.match(reply.kind === "done" ? reply.message : "", /traffic from order-3 to order-1 is blocked/);
});

test("if leadership is being transferred, `kill leader` kills the replica that takes over", async (t) => {
  const supervisor = await startDuringLeadershipTransfer(t);
  const request = { verb: "kill", name: "leader", stayDown: true } as const;
  const reply = await handleControlRequest(controlledMarket(supervisor), request);
  assert.match(reply.kind === "done" ? reply.message : "", /^order-3 was killed/);
});

test("while there is no leader, `start followers` names the replicas that are down and suggests `start all`", async (t) => {
  const supervisor = await startDuringLeadershipTransfer(t);
  for (const name of ["order-1", "order-3"]) supervisor.process(name)?.kill(true);
  while (supervisor.processes.some(({ pid }, i) => i !== 1 && pid !== undefined)) await sleep(5);
  assert.match(
    String(processesNamed("followers", supervisor.processes, null)),
    /no leader.*order-1, order-3 are down.*`bazaar start all`/,
  );
});
