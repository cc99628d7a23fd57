/**
 * Helpers that send API requests to a front-end with a fake replica. Used by the tests of products, bundles, locations
 * and baskets.
 */
import assert from "node:assert/strict";
import { ServerResponse } from "node:http";
import type { TestContext } from "node:test";
import { setImmediate } from "node:timers/promises";
import { idempotencyKeyId } from "../../../app/fixture.test-support.ts";
import { decodeReply, encodeCommand } from "../../../app/schema.ts";
import { orderNumber } from "../../../lib/units.ts";
import { startWorldForTest, until, type World, type WorldOptions } from "./fake-world.test-support.ts";

// biome-ignore lint/suspicious/noExplicitAny: tests look into replies of every shape
type Json = any;

/** Applies a reversal, which stored logs contain but no route submits. Returns the market's reply. */
export function submitReversal({ market }: World, order: number, refundId: number) {
  const id = idempotencyKeyId(1_000_000 + market.position);
  const command = encodeCommand({ kind: "reverse-refund", id, order: orderNumber(order), refundId });
  return decodeReply(market.submit([command]).replies[0] ?? assert.fail());
}

/** Reverses a refund, asserts that the market accepts that, and returns the order. */
export async function reverseRefund(world: World, order: number, refundId: number): Promise<Json> {
  const reply = submitReversal(world, order, refundId);
  assert.notEqual(reply.kind, "refused", JSON.stringify(reply));
  return (await world.get(`/orders/${order}`)).body.data;
}

export async function shopFor(t: TestContext, options?: WorldOptions) {
  const world = await startWorldForTest(t, options);
  const send = async (
    request: string,
    body?: object,
    headers: Record<string, string> = {},
  ): Promise<Json> => {
    const [method = "", path = ""] = request.split(" ");
    const init = { method, headers: { ...headers, "content-type": "application/json" } };
    return (await world.get(path, { ...init, ...(body && { body: JSON.stringify(body) }) })).body;
  };
  /** Sends a request, asserts that it succeeds, and returns the reply's data. */
  const ok = async (...call: Parameters<typeof send>): Promise<Json> => {
    const { data, error } = await send(...call);
    assert.equal(error, undefined, call[0]);
    return data;
  };
  return {
    world,
    send,
    ok,
    /** Sends a request, asserts that it is refused with this reason, and returns the error. */
    async refused(reason: string, ...call: Parameters<typeof send>): Promise<Json> {
      const { data, error } = await send(...call);
      assert.equal(error?.reason, reason, JSON.stringify(error ?? data));
      return error;
    },
    /** Returns what the front-end writes of a streamed reply in each turn of the event loop. */
    async textsByTurn(path: string): Promise<string[]> {
      const { mock } = t.mock.method(ServerResponse.prototype, "write");
      const texts: string[] = [];
      const reply = fetch(world.url + path).then((response) => response.text());
      while ((await Promise.race([reply, setImmediate()])) === undefined) {
        if (mock.callCount() > 0) texts.push(mock.calls.map((call) => call.arguments[0]).join(""));
        mock.resetCalls();
      }
      mock.restore();
      return [...texts, ...mock.calls.map((call) => String(call.arguments[0]))];
    },
    /** Upgrades the market's rules, and waits until the front-end knows. */
    async upgrade(): Promise<void> {
      world.market.adoptLatestRules();
      world.replicas[0]?.lead(2, 1, true);
      await until(
        "the rules are known",
        () => world.events.filter(({ kind }) => kind === "leader-seen").length > 1,
      );
    },
    reverse: (refundId: number, order = 0): Promise<Json> => reverseRefund(world, order, refundId),
    add: (name: string, fields: object): Promise<Json> =>
      ok("POST /stocks", { name, priceMinor: 100, ...fields }),
    /** Returns the available quantity of each named item. */
    quantities: (...names: string[]): Promise<number[]> =>
      Promise.all(names.map(async (name) => (await ok(`GET /stocks/${name}`)).quantity)),
  };
}

/** Builds a request body with one order line for each item name and quantity. */
export const bodyWithLines = (units: Record<string, number>) => ({
  lines: Object.entries(units).map(([name, quantity]) => ({ name, quantity })),
});
