/** Tests which requests are exported, and the bounds of a trace. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import type { RequestRecord } from "../../../protocol/process.ts";
import { createSpanSource } from "./span-source.ts";

const record = { method: "POST", route: "/orders", status: 200 } as RequestRecord;
const traceId = "a".repeat(32);

function setUp() {
  const [exporter, clock] = [new InMemorySpanExporter(), { ms: 0 }];
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer(
    "test",
  );
  const source = createSpanSource({ tracer, scheme: "http", now: () => clock.ms, warn: () => {} });
  const begin = (flags: string) =>
    source.beginRequest({ rawHeaders: ["TraceParent", `00-${traceId}-${"b".repeat(16)}-${flags}`] });
  return { exporter, clock, begin };
}

test("the caller decides on sampling, and a malformed traceparent starts a new trace", () => {
  const { begin } = setUp();
  assert.equal(begin("00"), undefined);
  assert.equal(begin("01")?.end(record, false), traceId);
  assert.match(begin("zz")?.end(record, false) ?? "", /^(?!a{32})\w{32}$/);
});

test("strangers get 100 traces a second, and take none from callers with a key", () => {
  const { begin, clock, exporter } = setUp();
  for (clock.ms of [0, 1_000]) for (let i = 0; i < 600; i++) begin("01")?.end(record, false);
  assert.equal(exporter.getFinishedSpans().length, 200);
  assert.equal(begin("01")?.end(record, true), traceId);
});

test("a trace keeps the first 15 attempts and the last", () => {
  const { begin, exporter } = setUp();
  const span = begin("01");
  for (let i = 0; i < 40; i++) span?.beginAttempt("order-1");
  span?.end(record, true);
  const numbers = exporter.getFinishedSpans().map(({ attributes }) => attributes["bazaar.attempt"]);
  assert.deepEqual(numbers.slice(14, -1), [15, 40]);
});
