/** Tests traces on real processes, with a shop that uses OpenTelemetry's SDK and a local OTLP receiver. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, type TestContext, test } from "node:test";
import { defaultTextMapSetter, ROOT_CONTEXT, trace } from "@opentelemetry/api";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-http";
import { SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { createBuyerToken } from "../../../lab/harness/buyer-token.ts";
import { Market } from "../../../lab/harness/market.ts";
import {
  type OtlpReceiver,
  type ReceivedSpan,
  startOtlpReceiver,
} from "../../../lab/harness/otlp-receiver.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { within } from "../../../src/lib/waiting.ts";

const fishOrder = { name: "FishCo", quantity: 1, customer: "zoe" };

async function send(url: string, body?: object, headers: Record<string, string> = {}) {
  const reply = await fetch(url, {
    headers: { "content-type": "application/json", ...headers },
    ...(body && { method: "POST", body: JSON.stringify(body) }),
  });
  const { data } = (await reply.json()) as { data: { number: number; secret: string } };
  return { status: reply.status, headers: reply.headers, data };
}

const durationMs = (span: ReceivedSpan): number =>
  Number(BigInt(span.endTimeUnixNano) - BigInt(span.startTimeUnixNano)) / 1e6;

describe("a market that exports traces", () => {
  let receiver: OtlpReceiver;
  let shop: TracerProvider;
  let market: Market;
  let url: string;
  let key: string;
  const records = (): Record<string, unknown>[] =>
    market.supervisorOutput
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  const childrenOf = (id: string): ReceivedSpan[] =>
    receiver.spans().filter(({ parentSpanId }) => parentSpanId === id);

  /** Sends a request within a span of the shop, and waits for what the market reports about it. */
  async function traced(path: string, body?: object, token = "sesame") {
    const span = shop.getTracer("shop").startSpan("checkout");
    const { spanId, traceId } = span.spanContext();
    const headers = { authorization: `Bearer ${token}`, tracestate: "dd=t.usr.id:zoe" };
    new W3CTraceContextPropagator().inject(trace.setSpan(ROOT_CONTEXT, span), headers, defaultTextMapSetter);
    const reply = await send(url + path, body, headers);
    span.end();
    await eventually("the shop's span", () => receiver.spans().some((each) => each.spanId === spanId));
    const server = await eventually("the market's span", () => childrenOf(spanId)[0]);
    assert.equal(server.traceId, traceId);
    const logged = await eventually("the log's line", () =>
      records().find((each) => each.traceId === traceId),
    );
    return { ...reply, server, logged, steps: childrenOf(server.spanId) };
  }

  before(async () => {
    receiver = await startOtlpReceiver();
    const exporter = new OTLPTraceExporter({ url: `${receiver.url}/v1/traces` });
    shop = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
    market = await Market.start({
      isReadyWhen: /"event":"ready"/,
      words: "--access shop --print json --access-log --access-log-customers --allow-private-webhooks".split(
        " ",
      ),
      environment: {
        BAZAAR_TOKEN: "sesame",
        OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
        OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
        OTEL_BSP_SCHEDULE_DELAY: "10",
      },
    });
    url = String(await eventually("the address", () => records().find((each) => each.url)?.url));
    key = (await traced("/keys", { name: "shop", scopes: ["checkout"] })).data.secret;
  });
  after(async () => {
    await market.close();
    await shop.shutdown();
    receiver.close();
  });

  test("shows the catalog in a look-up, and no wait in a cache hit", async () => {
    await eventually("a catalog's answer", async () =>
      (await traced("/stocks?q=Fish")).steps.some(({ name }) => name === "read catalog"),
    );
    const hit = await eventually("a hit", async () => {
      const read = await traced("/stocks/FishCo");
      assert.equal(read.server.attributes["bazaar.cache"], read.headers.get("x-cache"));
      return read.headers.get("x-cache") === "hit" && read;
    });
    assert.deepEqual([hit.server.name, hit.steps], ["GET /stocks/:name", []]);
  });

  test("counts the time lost at paused catalogs under `catalog`, although a replica answers", async (t) => {
    await market.pause("catalog-1", "catalog-2");
    t.after(() => market.resume("catalog-1", "catalog-2"));
    const { status, headers, steps } = await traced("/stocks?q=Fish");
    const timing = headers.get("server-timing") ?? "";
    assert.ok(Number(/catalog;dur=([\d.]+)/.exec(timing)?.[1]) >= 150, timing);
    assert.deepEqual(
      [status, ...steps.slice(-2).map(({ name }) => name)],
      [200, "read catalog", "read replica"],
    );
  });

  test("has a refusal's reason in the span, and its item and customer in the access log", async () => {
    const { server, logged } = await traced("/holds", {
      lines: [{ name: "fishco", quantity: 900_000 }],
      customer: "zoe",
    });
    assert.equal(server.attributes["bazaar.reason"], "insufficient-stock");
    assert.deepEqual(
      [logged.status, logged.items, logged.refusedItem, logged.customer],
      [409, ["fishco"], "FishCo", "zoe"],
    );
    const forbidden = await traced("/keys", undefined, createBuyerToken(key, "zoe", Date.now() + 600_000));
    assert.deepEqual([forbidden.status, forbidden.logged.customer], [403, "zoe"]);
  });

  test("gives a webhook's span the order and the position, and exports no customer or secret", async () => {
    await traced("/webhooks", { url: `${receiver.url}/sesame` });
    const { data, server } = await traced("/orders", fishOrder, key);
    await traced(`/orders/${data.number}?secret=${data.secret}`);
    await traced("/holds/zoe");
    const { attributes, traceId, spanId } = await eventually("the delivery", () =>
      receiver.spans().find((span) => span.attributes["bazaar.event"] === "order.placed"),
    );
    assert.deepEqual(
      [attributes["bazaar.order"], attributes["bazaar.position"], attributes["http.response.status_code"]],
      [data.number, server.attributes["bazaar.position"], 200],
    );
    assert.ok(receiver.requests.some(({ headers }) => headers.traceparent === `00-${traceId}-${spanId}-01`));
    const exported = JSON.stringify(receiver.requests.filter(({ path }) => path === "/v1/traces"));
    assert.doesNotMatch(exported, new RegExp(`zoe|sesame|bzk_|${data.secret}`));
  });

  // On a busy machine, the election can be over before the request arrives. The next two tests then try again.
  test("counts the check of a key under `order` while the leader is paused", async () => {
    const { headers, steps } = await eventually(
      "a delayed check",
      async () => {
        await market.untilHealthy();
        const leader = await market.killOrPauseLeader("pause");
        // The front-end trusts its keys for a while, so orders are sent throughout the failover.
        const placing = [traced("/orders", fishOrder, key)];
        while ((await within(100, Promise.race(placing))) === "late")
          placing.push(traced("/orders", fishOrder, key));
        await market.resume(leader);
        return (await Promise.all(placing)).find(
          ({ status, steps }) =>
            status === 200 && steps.some((step) => step.name === "check access" && durationMs(step) > 20),
        );
      },
      60_000,
    );
    const waits = steps.filter(({ name }) => name !== "attempt");
    const orderMs = Number(/order;dur=([\d.]+)/.exec(headers.get("server-timing") ?? "")?.[1]);
    assert.ok(
      Math.abs(orderMs - waits.reduce((sum, step) => sum + durationMs(step), 0)) < 1,
      `${orderMs} ms`,
    );
  });

  test("shows both attempts under the shop's span when the leader is killed", async () => {
    const { leader, attempts, server, data, status } = await eventually(
      "an order in a failover",
      async () => {
        await market.untilHealthy();
        const leader = await market.killOrPauseLeader("pause");
        const placing = traced("/orders", fishOrder);
        await traced("/leader");
        await market.ask({ verb: "kill", name: leader, stayDown: false });
        const placed = await placing;
        const attempts = placed.steps.filter(({ name }) => name === "attempt").map((step) => step.attributes);
        return attempts[0]?.["error.type"] === "connection-lost" && { ...placed, leader, attempts };
      },
      60_000,
    );
    assert.deepEqual([server.name, server.attributes["bazaar.order"]], ["POST /orders", data.number]);
    assert.equal(attempts[0]?.["bazaar.replica"], leader);
    assert.equal(status, 200);
    assert.match(String(attempts.at(-1)?.["bazaar.replica"]), /^order-\d$/);
    assert.deepEqual(
      [attempts.at(-1)?.["bazaar.attempt"], attempts.at(-1)?.["error.type"]],
      [attempts.length, undefined],
    );
  });
});

/** Starts a standalone market that lists every module it resolves, and writes `settled` after the bundles have preloaded theirs. */
async function startListingModules(t: TestContext, variables: Record<string, string>) {
  const folder = mkdtempSync(join(tmpdir(), "bazaar-modules-"));
  const [hook, list] = [join(folder, "hook.cjs"), join(folder, "list")];
  writeFileSync(
    hook,
    `const note = (line) => fs.appendFileSync(${JSON.stringify(list)}, line + "\\n"), fs = require("fs");
    require("module").registerHooks({ resolve: (name, context, next) => (note(name), next(name, context)) });
    if (require("worker_threads").isMainThread) process.on("SIGWINCH", () => setTimeout(note, 3000, "(settled)"));`,
  );
  const market = await Market.start({
    standalone: true,
    environment: { ...variables, NODE_OPTIONS: `--require "${hook}"` },
  });
  t.after(() => market.close().finally(() => rmSync(folder, { recursive: true })));
  market.supervisor.kill("SIGWINCH");
  return { market, modules: (): string => readFileSync(list, "utf8") };
}

test("without an endpoint, a market loads none of the SDK", async (t) => {
  const { market, modules } = await startListingModules(t, { OTEL_SERVICE_NAME: "shop" });
  const traceparent = `00-${"a".repeat(32)}-${"b".repeat(16)}-01`;
  assert.equal((await send(`${market.url}/orders`, fishOrder, { traceparent })).status, 200);
  await eventually("the preloading", () => modules().includes("(settled)"));
  assert.ok(!modules().includes("@opentelemetry"));
});

test("a silent collector and a batch size of 0 hold up neither orders nor the stop", async (t) => {
  const receiver = await startOtlpReceiver({ isSilent: true });
  t.after(receiver.close);
  const { market, modules } = await startListingModules(t, {
    OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
    OTEL_EXPORTER_OTLP_TIMEOUT: "600000",
    OTEL_BSP_EXPORT_TIMEOUT: "600000",
    OTEL_BSP_MAX_EXPORT_BATCH_SIZE: "0",
    OTEL_BSP_SCHEDULE_DELAY: "10",
  });
  assert.ok(modules().includes("@opentelemetry"));
  await send(`${market.url}/orders`, fishOrder);
  const { headers } = await eventually("an export", () => receiver.requests[0]);
  assert.equal(headers["content-type"], "application/x-protobuf");
  assert.equal((await send(`${market.url}/orders`, fishOrder)).status, 200);
  await eventually("the warning", () => market.supervisorOutput.includes("128 is used instead of 0"));
  await market.stop();
  assert.equal(await market.exited, 0);
});

test("a market warns of an unsupported protocol or an absent collector, and takes orders", async (t) => {
  const receiver = await startOtlpReceiver();
  receiver.close();
  const warnings = { grpc: "grpc is not supported", "http/protobuf": "spans were lost (ECONNREFUSED)" };
  for (const [protocol, warning] of Object.entries(warnings)) {
    const market = await Market.start({
      standalone: true,
      environment: {
        OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
        OTEL_EXPORTER_OTLP_PROTOCOL: protocol,
        OTEL_EXPORTER_OTLP_TIMEOUT: "700",
        OTEL_BSP_SCHEDULE_DELAY: "10",
      },
    });
    t.after(() => market.close());
    assert.equal((await send(`${market.url}/orders`, fishOrder)).status, 200);
    await eventually(warning, () => market.supervisorOutput.includes(warning));
  }
});
