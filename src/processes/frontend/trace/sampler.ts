/** Chooses the sampler that `OTEL_TRACES_SAMPLER` and `OTEL_TRACES_SAMPLER_ARG` name. The SDK reads neither. */
import { getNumberFromEnv, getStringFromEnv } from "@opentelemetry/core";
import {
  AlwaysOffSampler,
  AlwaysOnSampler,
  ParentBasedSampler,
  type Sampler,
  TraceIdRatioBasedSampler,
} from "@opentelemetry/sdk-trace";

type Warn = (message: string) => void;

function readRatio(warn: Warn): number {
  const ratio = getNumberFromEnv("OTEL_TRACES_SAMPLER_ARG");
  if (ratio !== undefined && ratio >= 0 && ratio <= 1) return ratio;
  warn("OTEL_TRACES_SAMPLER_ARG must be a number from 0 to 1, so 1 is used.");
  return 1;
}

const rootSamplers = new Map<string, (warn: Warn) => Sampler>([
  ["always_on", () => new AlwaysOnSampler()],
  ["always_off", () => new AlwaysOffSampler()],
  ["traceidratio", (warn) => new TraceIdRatioBasedSampler(readRatio(warn))],
]);

const defaultName = "parentbased_always_on";

export function readSampler(
  warn: Warn,
  name = getStringFromEnv("OTEL_TRACES_SAMPLER")?.trim().toLowerCase() ?? defaultName,
): Sampler {
  const rootName = name.replace(/^parentbased_/, "");
  const root = rootSamplers.get(rootName)?.(warn);
  if (root !== undefined) return rootName === name ? root : new ParentBasedSampler({ root });
  warn(`the sampler ${name} is not supported, so ${defaultName} is used.`);
  return readSampler(warn, defaultName);
}
