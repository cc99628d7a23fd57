/**
 * Sets up OpenTelemetry's SDK from its `OTEL_` variables. Import this file only on demand. A wrong variable or a failing
 * collector causes a warning, and never stops the market: platforms often set these variables for every container.
 */
import { hostname } from "node:os";
import { DiagLogLevel, diag } from "@opentelemetry/api";
import { getNumberFromEnv, getStringFromEnv, setGlobalErrorHandler } from "@opentelemetry/core";
import { OTLPTraceExporter as JsonExporter } from "@opentelemetry/exporter-trace-otlp-http";
import { OTLPTraceExporter as ProtobufExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import {
  defaultResource,
  detectResources,
  resourceAttributesEnvDetector,
  resourceFromAttributes,
  serviceNameEnvDetector,
} from "@opentelemetry/resources";
import { BatchSpanProcessor, type SpanExporter, TracerProvider } from "@opentelemetry/sdk-trace";
import type { Tracing } from "../../../api/http/request/tracing.ts";
import { within } from "../../../lib/waiting.ts";
import type { FrontendConfig, ProcessHost } from "../../../protocol/process.ts";
import { readSampler } from "./sampler.ts";
import { createSpanSource } from "./span-source.ts";
import { createTokenBucket } from "./token-bucket.ts";

/** A quarter of the SDK's default, because a batch is encoded on the thread that serves orders. */
const spansPerExport = 128;
// The defaults of OpenTelemetry's specification.
const queuedSpansMax = 2_048;
const exportEveryMs = 5_000;
const exportTimeoutMs = 30_000;
const attributesMax = 128;
/** How long a stopping front-end waits for its last export. */
const lastExportMs = 500;
const warningLimits = { burst: 3, perSecond: 1 / 60 } as const;

const exporterSetting = (name: string): string | undefined =>
  (
    getStringFromEnv(`OTEL_EXPORTER_OTLP_TRACES_${name}`) ?? getStringFromEnv(`OTEL_EXPORTER_OTLP_${name}`)
  )?.trim();

const attributeLimit = (name: string): number | undefined =>
  getNumberFromEnv(`OTEL_SPAN_ATTRIBUTE_${name}_LIMIT`) ?? getNumberFromEnv(`OTEL_ATTRIBUTE_${name}_LIMIT`);

/** Returns the exporter, or what is wrong with the variables. */
function createExporter(): SpanExporter | string {
  const endpoint = exporterSetting("ENDPOINT");
  if (endpoint !== undefined && !/^https?:$/.test(URL.parse(endpoint)?.protocol ?? ""))
    return "the OTLP endpoint is not an HTTP URL. Set OTEL_EXPORTER_OTLP_ENDPOINT to one such as http://collector:4318";
  const protocol = exporterSetting("PROTOCOL")?.toLowerCase() ?? "http/protobuf";
  if (protocol === "http/protobuf") return new ProtobufExporter();
  if (protocol === "http/json") return new JsonExporter();
  return `the protocol ${protocol} is not supported. Set OTEL_EXPORTER_OTLP_TRACES_PROTOCOL to http/protobuf, and use the collector's HTTP port, usually 4318`;
}

/** Returns undefined, after a warning, if the variables allow no export. */
export function startTracing(
  config: FrontendConfig,
  host: ProcessHost,
  now: () => number,
): Tracing | undefined {
  const mayWarn = createTokenBucket(warningLimits, now);
  const warn = (message: string): void => {
    if (mayWarn()) host.emit({ kind: "warning", message: `OpenTelemetry: ${message}` });
  };
  const reportFailure = (error: unknown): void => {
    const { code, message } = Object(error) as NodeJS.ErrnoException;
    warn(
      `spans were lost (${code ?? message}). Check the collector and OTEL_EXPORTER_OTLP_ENDPOINT. Orders are not affected.`,
    );
  };
  diag.setLogger(
    { error: warn, warn, info: warn, debug: warn, verbose: warn },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
  setGlobalErrorHandler(reportFailure);
  const exporter = createExporter();
  if (typeof exporter === "string") {
    warn(`no traces are exported, because ${exporter}.`);
    return undefined;
  }
  const service = { "service.name": "bazaar", "service.instance.id": `${hostname()}/${config.name}` };
  // With a size of 0, the SDK would make empty batches until the memory is full.
  const readSize = (name: string, byDefault: number): number => {
    const size = getNumberFromEnv(name) ?? byDefault;
    if (Number.isInteger(size) && size >= 1) return size;
    warn(`${name} must be an integer of at least 1, so ${byDefault} is used instead of ${size}.`);
    return byDefault;
  };
  const processor = new BatchSpanProcessor({
    exporter,
    maxExportBatchSize: readSize("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", spansPerExport),
    maxQueueSize: readSize("OTEL_BSP_MAX_QUEUE_SIZE", queuedSpansMax),
    scheduledDelayMillis: getNumberFromEnv("OTEL_BSP_SCHEDULE_DELAY") ?? exportEveryMs,
    exportTimeoutMillis: getNumberFromEnv("OTEL_BSP_EXPORT_TIMEOUT") ?? exportTimeoutMs,
  });
  const provider = new TracerProvider({
    resource: defaultResource()
      .merge(resourceFromAttributes(service))
      .merge(detectResources({ detectors: [resourceAttributesEnvDetector, serviceNameEnvDetector] })),
    sampler: readSampler(warn),
    spanLimits: {
      attributeCountLimit: attributeLimit("COUNT") ?? attributesMax,
      attributeValueLengthLimit: attributeLimit("VALUE_LENGTH") ?? Infinity,
    },
    spanProcessors: [processor],
  });
  const scheme = config.tls === undefined ? "http" : "https";
  return {
    ...createSpanSource({ tracer: provider.getTracer("bazaar"), scheme, now, warn }),
    close: async () => void (await within(lastExportMs, provider.shutdown().catch(reportFailure))),
  };
}
