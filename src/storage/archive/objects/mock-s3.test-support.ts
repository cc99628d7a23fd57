/**
 * An in-memory mock of one S3 bucket, served on a loopback port. Tests can inject faults. It does not check signatures.
 */
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

interface S3Request {
  readonly method: "GET" | "PUT" | "DELETE" | "LIST";
  /** The object's key, or the prefix of a list request. */
  readonly key: string;
  readonly headers: IncomingHttpHeaders;
}

export type S3Fault =
  /** Answers with an error, and changes nothing. */
  | { readonly kind: "refused"; readonly status: number; readonly code?: string }
  | { readonly kind: "slow"; readonly ms: number }
  /** Breaks the connection before the request has an effect, or afterwards, in the middle of the reply. */
  | { readonly kind: "reset" | "reset-in-reply" }
  /** Acknowledges a write, but stores nothing, or only the first half. */
  | { readonly kind: "lost" | "truncated" };

type Reply = readonly [status: number, body: Uint8Array | string];

const pageSize = 1_000;
const errorReply = (status: number, code = "SlowDown"): Reply => [
  status,
  `<Error><Code>${code}</Code></Error>`,
];

export class MockS3 {
  /** The objects by key. The bucket's name is ignored. */
  readonly stored = new Map<string, Uint8Array>();
  readonly requests: S3Request[] = [];
  /**
   * If true, the mock answers 403 instead of 404 for a missing object, as Ceph does when a policy allows listing only
   * below a prefix.
   */
  hidesMissingKeys = false;
  /** Called before each request, to choose the fault to inject. */
  fault: (request: S3Request) => S3Fault | undefined = () => undefined;
  readonly #server = createServer((request, response) => {
    this.#serve(request, response).catch(() => response.destroy());
  });

  static async start(): Promise<MockS3> {
    const mock = new MockS3();
    await once(mock.#server.listen(0, "127.0.0.1"), "listening");
    return mock;
  }

  /** The environment variables that make `s3://BUCKET/PATH` refer to this server. */
  get environment(): Readonly<
    Record<`AWS_${"ACCESS_KEY_ID" | "SECRET_ACCESS_KEY" | "ENDPOINT_URL"}`, string>
  > {
    const endpoint = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    return { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret", AWS_ENDPOINT_URL: endpoint };
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams: query } = new URL(incoming.url ?? "", "http://127.0.0.1");
    const method = query.has("list-type") ? "LIST" : (incoming.method as S3Request["method"]);
    const key = query.get("prefix") ?? pathname.split("/").slice(2).join("/");
    const sent = await buffer(incoming);
    const request = { method, key, headers: incoming.headers };
    this.requests.push(request);
    const fault = this.fault(request);
    if (fault?.kind === "reset") return void incoming.socket.resetAndDestroy();
    if (fault?.kind === "slow") await sleep(fault.ms, undefined, { ref: false });
    const [status, body] = this.#reply(request, query, sent, fault);
    response.writeHead(status, { "content-length": body.length });
    if (fault?.kind !== "reset-in-reply") response.end(body);
    else if (body.length === 0) response.destroy();
    else response.write(body.slice(0, body.length >> 1), () => response.destroy());
  }

  #reply({ method, key }: S3Request, query: URLSearchParams, sent: Buffer, fault?: S3Fault): Reply {
    if (fault?.kind === "refused") return errorReply(fault.status, fault.code);
    if (method === "LIST") return [200, this.#listPageXml(key, query)];
    if (method === "GET") {
      const bytes = this.stored.get(key);
      if (bytes !== undefined) return [200, bytes];
      return this.hidesMissingKeys ? errorReply(403, "AccessDenied") : errorReply(404, "NoSuchKey");
    }
    if (method === "DELETE") this.stored.delete(key);
    else if (fault?.kind !== "lost")
      this.stored.set(key, fault?.kind === "truncated" ? sent.subarray(0, sent.length >> 1) : sent);
    return [method === "DELETE" ? 204 : 200, ""];
  }

  #listPageXml(prefix: string, query: URLSearchParams): string {
    const after = query.get("continuation-token") ?? query.get("start-after") ?? "";
    const folderOf = (key: string): string => key.slice(0, key.indexOf("/", prefix.length) + 1) || key;
    const keys = [...this.stored.keys()].filter((key) => key.startsWith(prefix));
    const names = [...new Set(query.has("delimiter") ? keys.map(folderOf) : keys)].filter(
      (key) => key > after,
    );
    const page = names.sort().slice(0, pageSize);
    const items = page.map((name) =>
      name.endsWith("/")
        ? `<CommonPrefixes><Prefix>${name}</Prefix></CommonPrefixes>`
        : `<Contents><Key>${name}</Key></Contents>`,
    );
    const hasMore = names.length > pageSize;
    const token = hasMore ? `<NextContinuationToken>${page.at(-1)}</NextContinuationToken>` : "";
    return `<ListBucketResult><IsTruncated>${hasMore}</IsTruncated>${token}${items.join("")}</ListBucketResult>`;
  }
}
