import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { Machine } from "../machines/machine.ts";
import { Network } from "../machines/network.ts";
import { Schedule } from "../machines/schedule.ts";
import { enterWorld } from "./clock.ts";
import { createServer, request } from "./http.ts";

afterEach(() => {
  enterWorld(undefined);
});

type Fault = (network: Network, client: Machine, server: Machine) => void;

/** Sends a request after `fault`, destroys it after 100 ms, and repairs the fault. Returns what both ends saw. */
async function requestAfter(fault: Fault): Promise<readonly string[]> {
  const schedule = new Schedule(1);
  const network = new Network(schedule);
  enterWorld(network);
  const client = new Machine(schedule, "client");
  const server = new Machine(schedule, "server");
  for (const machine of [client, server]) machine.startProcess();
  network.ports.set(1, server);
  const seen: string[] = [];
  schedule.runOn(server, 0, "input", () => {
    createServer({}, (_, response) => {
      seen.push("served");
      response.writeHead(200).end("reply");
    }).listen({ port: 1 });
  });
  await schedule.run(10);
  fault(network, client, server);
  schedule.runOn(client, 0, "input", () => {
    const outgoing = request({ port: 1, method: "GET", path: "/" }, (reply) =>
      reply.on("data", (body) => seen.push(String(body))),
    );
    outgoing.on("error", ({ code }) => seen.push(code)).end();
    schedule.runOn(client, 100, "timer", () => outgoing.destroy());
  });
  await schedule.run(200);
  network.heal();
  if (server.isPaused) server.resume();
  await schedule.run(1_000);
  return seen;
}

const restartSoon: Fault = ({ schedule }, client) =>
  schedule.after(0.01, () => {
    client.endProcess();
    client.startProcess();
  });

const cases: readonly (readonly [string, Fault, readonly string[]])[] = [
  ["gets its reply", () => {}, ["served", "reply"]],
  ["is refused by a dead server", (network, _, server) => network.processEnded(server), ["ECONNREFUSED"]],
  [
    "that times out at a paused server is served later",
    (_, __, server) => server.pause(),
    ["ECONNRESET", "served"],
  ],
  [
    "that times out on a cut link is never served",
    (network, client, server) => network.cut(client, server),
    ["ECONNRESET"],
  ],
  ["gets no reply after its process has restarted", restartSoon, ["served"]],
];

for (const [behaviour, fault, expected] of cases)
  test(`a simulated HTTP request ${behaviour}`, async () => {
    assert.deepEqual(await requestAfter(fault), expected);
  });
