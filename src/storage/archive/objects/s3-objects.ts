/**
 * An archive in a bucket of S3 or of an S3-compatible server. It uses only PutObject, GetObject, DeleteObject and
 * ListObjectsV2.
 */
import { hash } from "node:crypto";
import { ArchiveFailure, type ObjectStorage } from "./objects.ts";
import { type Bucket, type RetryPolicy, S3Client, unescapeXml, xmlElementTexts } from "./s3-client.ts";

/** The object size that is assumed when computing the timeout of a download. */
const assumedDownloadBytes = 8 * 1024 * 1024;

export class S3Objects implements ObjectStorage {
  readonly #bucket: Bucket;
  readonly #client: S3Client;

  constructor(bucket: Bucket, retries: RetryPolicy) {
    this.#bucket = bucket;
    this.#client = new S3Client(bucket, retries);
  }

  async put(key: string, body: Uint8Array): Promise<void> {
    // The server verifies this checksum. Buckets with Object Lock refuse a write that lacks it.
    const headers = { "content-md5": hash("md5", body, "base64") };
    await this.#client.request(this.#bucket.prefix + key, { method: "PUT", headers, body }, body.length);
  }

  /**
   * Downloads an object. After a 403, it lists the key to find out whether the object is missing or forbidden. S3
   * answers 403 for a missing key if the caller may not list the bucket. Ceph does so even if the caller may list the
   * key's prefix.
   */
  async get(key: string): Promise<Uint8Array> {
    const path = this.#bucket.prefix + key;
    const download = (): Promise<Uint8Array> =>
      this.#client.request(path, { method: "GET" }, assumedDownloadBytes);
    try {
      return await download();
    } catch (error) {
      if (!(error instanceof ArchiveFailure && error.reason === "forbidden")) throw error;
      // If the listing shows the object, download it again: another replica may have written it just after the 403.
      for await (const listed of this.list(key)) if (listed === key) return await download();
      throw new ArchiveFailure(`${this.#bucket.url} has no object ${path}`, error, "missing");
    }
  }

  async delete(key: string): Promise<void> {
    await this.#client.request(this.#bucket.prefix + key, { method: "DELETE" }).catch((error: unknown) => {
      // For a missing object, Google Cloud Storage answers a delete with 404, where S3 answers 204.
      if (!(error instanceof ArchiveFailure && error.isMissing)) throw error;
    });
  }

  async *list(folder: string, after = ""): AsyncGenerator<string> {
    const { prefix } = this.#bucket;
    const query = { prefix: prefix + folder, ...(after > folder && { "start-after": prefix + after }) };
    for await (const page of this.#listPages(query)) {
      const keys = xmlElementTexts(page, "Key").map((key) => key.slice(prefix.length));
      // Some servers list folders as objects.
      yield* keys.filter((key) => !key.endsWith("/"));
    }
  }

  async folders(): Promise<readonly string[]> {
    const { prefix } = this.#bucket;
    const names: string[] = [];
    for await (const page of this.#listPages({ prefix, delimiter: "/" }))
      names.push(...xmlElementTexts(page, "Prefix").map((each) => each.slice(prefix.length, -1)));
    // Each page also has a `Prefix` element that echoes the request's prefix. It yields an empty name, which is dropped
    // here.
    return names.filter((name) => name !== "");
  }

  /** Yields the XML of each page of a ListObjectsV2 listing. A page may be empty although more pages follow. */
  async *#listPages(query: Readonly<Record<string, string>>): AsyncGenerator<string> {
    for (let token: string | undefined; ;) {
      const more = token === undefined ? {} : { "continuation-token": unescapeXml(token) };
      const parameters = new URLSearchParams({ "list-type": "2", ...query, ...more });
      const page = (await this.#client.request(`?${parameters}`, { method: "GET" })).toString();
      [token] = xmlElementTexts(page, "NextContinuationToken");
      const isLast = xmlElementTexts(page, "IsTruncated")[0] !== "true";
      if (!page.includes("</ListBucketResult>") || !(isLast || token))
        throw new ArchiveFailure(
          `${this.#bucket.url} did not return a valid S3 object listing; check AWS_ENDPOINT_URL`,
        );
      yield page;
      if (isLast) return;
    }
  }
}
