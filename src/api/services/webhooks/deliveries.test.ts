import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { encodeCommand } from "../../../app/schema.ts";
import { sessionId } from "../../../lib/units.ts";
import { createRenderer } from "../../../market/changes/renderer.ts";
import { FakeMarket } from "../../../processes/frontend/test-support/fake-replica.test-support.ts";
import { stocks } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import type { Query } from "../../../protocol/reads/read-request.ts";
import type { QueryCallback } from "../../http/services/replica-client.ts";
import { Deliveries, type DeliveriesOwner } from "./deliveries.ts";

test("while a market is idle, webhook delivery polls for changes only every few seconds, and polls at once when there is a change", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const market = new FakeMarket(stocks);
  const id = { kind: "session", session: sessionId(2), sequence: 1 } as const;
  market.submit([
    encodeCommand({ kind: "open-session" }),
    encodeCommand({ kind: "add-webhook", id, url: "http://127.0.0.1/" }),
  ]);
  const sent: string[] = [];
  const answer = (query: Query, onAnswer: QueryCallback): void => {
    sent.push(query.kind);
    onAnswer({ kind: "rows", correlationId: 0, position: market.position, ...market.rows(query) }, 0);
  };
  const replicas: DeliveriesOwner["replicas"] & { isWorkIdle: boolean } = {
    rules: undefined,
    hasWork: true,
    isWorkIdle: true,
    admission: () => "open",
    ask: (query, _freshness, _recipient, _deadlineMs, onAnswer) => answer(query, onAnswer),
    askList: (query, _freshness, _deadlineMs, onAnswer) => answer(query, onAnswer),
    submit(nowMs, command, settled) {
      sent.push("report");
      const [reply = assert.fail()] = market.submit([command]).replies;
      settled({ outcome: { kind: "reply", reply } } as Parameters<typeof settled>[0], nowMs);
    },
  };
  const deliveries = new Deliveries({
    ...{ frontend: 1, replicas, renderer: createRenderer("USD"), connections: { allows: () => false } },
    ...{ secretOf: () => "", emit: () => {}, random: () => 0, now: Date.now, wallClock: Date.now },
  });
  t.after(() => deliveries.stop());
  const sentWithin = async (ms: number): Promise<string> => {
    for (const endMs = Date.now() + ms; Date.now() < endMs; await setImmediate()) {
      t.mock.timers.tick(100);
      deliveries.tick(Date.now());
    }
    return sent.splice(0).sort().join(" ");
  };
  assert.match(await sentWithin(2_000), /changes/, "an unclaimed webhook is taken over at once");
  assert.equal(await sentWithin(10_000), "changes changes report report webhooks webhooks");
  replicas.isWorkIdle = false;
  assert.equal(await sentWithin(100), "changes position webhooks");
});
