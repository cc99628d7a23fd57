/** An archive in a bucket of S3, or of a server with its API: PutObject, GetObject, DeleteObject and ListObjectsV2. */
import { hash } from "node:crypto";
import { AwsClient } from "aws4fetch";
import { ArchiveFailure, type Objects } from "./objects.ts";

export interface Bucket {
  /** Ends with `/`. */
  readonly url: string;
  /** Empty, or ends with `/`. It needs no escaping in a URL or in XML. */
  readonly prefix: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** After an answer of 429 or 5xx, aws4fetch tries again this often, with random pauses of up to 0.4 s in all. */
const retries = 3;
/** A request may take this long, and longer by the time that its bytes need at the lowest rate. */
const timeout = { ms: 10_000, bytesPerMs: 100, downloadBytes: 8 * 1024 * 1024 } as const;

/** The texts of all elements of this name. Our own keys contain nothing that XML escapes. */
const elements = (xml: string, name: string): readonly string[] =>
  Array.from(xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, "g")), ([, text = ""]) => text);

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };
const unescaped = (text: string): string => text.replace(/&(\w+);/g, (all, name) => entities[name] ?? all);

export class S3Objects implements Objects {
  readonly #bucket: Bucket;
  readonly #client: AwsClient;

  constructor(bucket: Bucket) {
    this.#bucket = bucket;
    this.#client = new AwsClient({ ...bucket, service: "s3", retries });
  }

  async put(key: string, body: Uint8Array): Promise<void> {
    // The server verifies it. Buckets with Object Lock refuse a write without.
    const headers = { "content-md5": hash("md5", body, "base64") };
    await this.#request(this.#bucket.prefix + key, { method: "PUT", headers, body }, body.length);
  }

  get(key: string): Promise<Uint8Array> {
    return this.#request(this.#bucket.prefix + key, { method: "GET" }, timeout.downloadBytes);
  }

  async delete(key: string): Promise<void> {
    await this.#request(this.#bucket.prefix + key, { method: "DELETE" });
  }

  async *list(folder: string, after = ""): AsyncGenerator<string> {
    const { prefix } = this.#bucket;
    const query = { prefix: prefix + folder, ...(after > folder && { "start-after": prefix + after }) };
    for await (const page of this.#pages(query)) {
      const keys = elements(page, "Key").map((key) => key.slice(prefix.length));
      // Some servers list folders as objects.
      yield* keys.filter((key) => !key.endsWith("/"));
    }
  }

  async folders(): Promise<readonly string[]> {
    const { prefix } = this.#bucket;
    const names: string[] = [];
    for await (const page of this.#pages({ prefix, delimiter: "/" }))
      names.push(...elements(page, "Prefix").map((each) => each.slice(prefix.length, -1)));
    // A page also repeats the prefix that was asked for.
    return names.filter((name) => name !== "");
  }

  /** A page may be empty although more follow. */
  async *#pages(query: Readonly<Record<string, string>>): AsyncGenerator<string> {
    for (let token: string | undefined; ; ) {
      const more = token === undefined ? {} : { "continuation-token": unescaped(token) };
      const parameters = new URLSearchParams({ "list-type": "2", ...query, ...more });
      const page = (await this.#request(`?${parameters}`, { method: "GET" })).toString();
      [token] = elements(page, "NextContinuationToken");
      const isLast = elements(page, "IsTruncated")[0] !== "true";
      if (!page.includes("</ListBucketResult>") || !(isLast || token))
        throw new ArchiveFailure(`${this.#bucket.url} does not answer as S3 does; check AWS_ENDPOINT_URL`);
      yield page;
      if (isLast) return;
    }
  }

  async #request(path: string, request: RequestInit, bytes = 0): Promise<Buffer> {
    const { url } = this.#bucket;
    const signal = AbortSignal.timeout(timeout.ms + Math.ceil(bytes / timeout.bytesPerMs));
    let response: Response;
    let body: Buffer;
    try {
      // A signature is valid for one host only.
      response = await this.#client.fetch(url + path, { ...request, signal, redirect: "manual" });
      body = Buffer.from(await response.arrayBuffer());
    } catch (error) {
      const { message } = ((error as Error).cause ?? error) as Error;
      throw new ArchiveFailure(`${url} does not answer: ${message}`, error);
    }
    if (response.ok) return body;
    const xml = body.subarray(0, 2_000).toString();
    const words = [...elements(xml, "Code"), ...elements(xml, "Message")].map(unescaped).join(": ");
    const region = response.headers.get("x-amz-bucket-region") ?? this.#bucket.region;
    const advice = region === this.#bucket.region ? "" : `; set AWS_REGION=${region}`;
    const message = `${url} answers ${request.method} with ${response.status} ${words}${advice}`;
    throw new ArchiveFailure(message, undefined, response.status === 404);
  }
}
