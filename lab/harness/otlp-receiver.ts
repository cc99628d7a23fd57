/** A local stand-in for an OpenTelemetry collector. It accepts every request, and decodes the spans of OTLP's JSON encoding. */
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

interface EncodedSpan {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly attributes: readonly { readonly key: string; readonly value: object }[];
}

export interface ReceivedSpan extends Omit<EncodedSpan, "attributes"> {
  readonly attributes: Readonly<Record<string, unknown>>;
}

export type OtlpReceiver = Awaited<ReturnType<typeof startOtlpReceiver>>;

function decodeSpans(body: string): readonly ReceivedSpan[] {
  const { resourceSpans = [] } = JSON.parse(body) as {
    resourceSpans?: { scopeSpans: { spans: EncodedSpan[] }[] }[];
  };
  return resourceSpans
    .flatMap(({ scopeSpans }) => scopeSpans.flatMap(({ spans }) => spans))
    .map((span) => ({
      ...span,
      attributes: Object.fromEntries(span.attributes.map(({ key, value }) => [key, Object.values(value)[0]])),
    }));
}

/** A silent receiver reads requests, and never answers. */
export async function startOtlpReceiver({ isSilent = false } = {}) {
  const requests: { path: string; headers: IncomingHttpHeaders; body: string }[] = [];
  const server = createServer((request, response) => {
    text(request).then(
      (body) => {
        requests.push({ path: request.url ?? "", headers: request.headers, body });
        if (!isSilent) response.end();
      },
      () => response.destroy(),
    );
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
    spans: () => requests.flatMap(({ body }) => decodeSpans(body)),
    close: () => server.close().closeAllConnections(),
  };
}
