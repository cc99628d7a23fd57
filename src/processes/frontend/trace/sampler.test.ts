import assert from "node:assert/strict";
import { test } from "node:test";
import { ROOT_CONTEXT, trace } from "@opentelemetry/api";
import { TracerProvider } from "@opentelemetry/sdk-trace";
import { readSampler } from "./sampler.ts";

const ids = { traceId: "1".repeat(32), spanId: "1".repeat(16), isRemote: true };
const parents = [
  ROOT_CONTEXT,
  ...[1, 0].map((traceFlags) => trace.setSpanContext(ROOT_CONTEXT, { ...ids, traceFlags })),
];

// `sampled` is for a request without a parent, with a sampled one, and with one that is not sampled.
for (const [name, argument, sampled, warningCount] of [
  ["", "", [true, true, false], 0],
  ["always_on", "", [true, true, true], 0],
  ["always_off", "", [false, false, false], 0],
  ["parentbased_always_off", "", [false, true, false], 0],
  ["traceidratio", "0", [false, false, false], 0],
  ["parentbased_traceidratio", "0", [false, true, false], 0],
  ["parentbased_traceidratio", "2", [true, true, false], 1],
  ["xray", "", [true, true, false], 1],
] as const)
  test(`OTEL_TRACES_SAMPLER=${name} with OTEL_TRACES_SAMPLER_ARG=${argument} samples as OpenTelemetry specifies`, () => {
    process.env.OTEL_TRACES_SAMPLER = name;
    process.env.OTEL_TRACES_SAMPLER_ARG = argument;
    const warnings: string[] = [];
    const tracer = new TracerProvider({ sampler: readSampler((text) => warnings.push(text)) }).getTracer("");
    const recorded = parents.map((parent) => tracer.startSpan("", {}, parent).isRecording());
    assert.deepEqual([recorded, warnings.length], [sampled, warningCount]);
  });
