/** Sends signed requests to a bucket, and retries them with exponential backoff. All of an archive's requests are idempotent. */
import { setTimeout as sleep } from "node:timers/promises";
import { AwsClient } from "aws4fetch";
import { type CredentialSource, Credentials } from "./credentials.ts";
import { ArchiveFailure, type FailureReason } from "./objects.ts";

export interface Bucket {
  /** The bucket's URL, which ends with `/`. */
  readonly url: string;
  /** The prefix of all object keys: either empty, or ending with `/`. It needs no escaping in a URL or in XML. */
  readonly prefix: string;
  readonly region: string;
  readonly credentials: CredentialSource;
}

/**
 * A retry policy. The client gives up only when `forMs` has passed and it has also made `attempts` attempts, because a
 * single timeout may use up all of `forMs`.
 */
export interface RetryPolicy {
  readonly forMs: number;
  readonly attempts: number;
  /** Called at most once per request, when it has been failing for two seconds and will be retried. */
  readonly onDelay?: (problem: string) => void;
}

/**
 * The retry policy of a running market. It gives up quickly, because the market reports the failure and tries again
 * later.
 */
export const quickRetries: RetryPolicy = { forMs: 500, attempts: 1 };
/**
 * The retry policy that replaces `quickRetries` when the server throttles a request, which is normal. Cloudflare R2
 * allows one write a second to an object, and several replicas may write the same object. S3 may answer the burst of
 * reads during verification with `SlowDown`.
 */
const throttlingRetries: RetryPolicy = { forMs: 4_000, attempts: 1 };

const backoffMs = { first: 100, most: 5_000 } as const;
const reportDelayAfterMs = 2_000;
/**
 * The timeout of one attempt is `ms`, plus the time to transfer the request's bytes at the minimum rate `bytesPerMs`.
 */
const attemptTimeout = { ms: 10_000, bytesPerMs: 100 } as const;

/**
 * Makes `fetch` use HTTP/1.1, where a timeout closes the connection. With HTTP/2, it only cancels a stream, and the retry
 * waits on the same silent connection. Node's own dispatcher still sends the request, because it knows the proxy.
 */
const http1Dispatcher = {
  dispatch: (options: object, handler: object): boolean =>
    Reflect.get(globalThis, Symbol.for("undici.globalDispatcher.2")).dispatch(
      { ...options, allowH2: false },
      handler,
    ),
} as NonNullable<RequestInit["dispatcher"]>;

const transientErrorCodes = /^(RequestTimeout|IncompleteBody|BadDigest|OperationAborted)$/;
const credentialErrorCodes =
  /^(ExpiredToken|TokenRefreshRequired|InvalidToken|InvalidAccessKeyId|SignatureDoesNotMatch)$/;
const transientNetworkErrorCodes = /ECONNRESET|EPIPE|ETIMEDOUT|EAI_AGAIN|UND_ERR_SOCKET|Timeout/;

/**
 * Returns the text of every XML element with this name, without unescaping it. Bazaar's object keys contain no
 * characters that XML escapes.
 */
export const xmlElementTexts = (xml: string, name: string): readonly string[] =>
  Array.from(xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, "g")), ([, text = ""]) => text);

const xmlEntities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };
export const unescapeXml = (text: string): string =>
  text.replace(/&(\w+);/g, (all, name) => xmlEntities[name] ?? all);

function classifyFailure({ status, url }: Response, code: string): FailureReason {
  // A 404 normally means that the object is missing. But for a list request, recognised by its query string, it means
  // that the bucket is missing or that a proxy answered.
  if (status === 404 && code !== "NoSuchBucket" && !url.includes("?")) return "missing";
  return status === 401 || status === 403 || credentialErrorCodes.test(code) ? "forbidden" : "unavailable";
}

interface FailedAttempt {
  readonly failure: ArchiveFailure;
  /** The retry policy for this failure. Absent if another attempt would fail in the same way. */
  readonly retries?: RetryPolicy;
  readonly rejectsCredentials?: boolean;
}

export class S3Client {
  readonly #bucket: Bucket;
  readonly #retries: RetryPolicy;
  readonly #credentials: Credentials;
  #signer: { readonly keys: object; readonly client: AwsClient } | undefined;
  #hasServerEverAnswered = false;

  constructor(bucket: Bucket, retries: RetryPolicy) {
    this.#bucket = bucket;
    this.#retries = retries;
    this.#credentials = new Credentials(bucket.credentials);
  }

  /**
   * Sends a request, and returns the body of the reply. `bytes` is the expected size of the transfer. Rejects with
   * `ArchiveFailure`.
   */
  async request(path: string, request: RequestInit, bytes = 0): Promise<Buffer> {
    const beganMs = performance.now();
    let { onDelay } = this.#retries;
    let hasRenewed = false;
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.#attempt(path, request, bytes);
      if (Buffer.isBuffer(outcome)) return outcome;
      const { failure, retries, rejectsCredentials } = outcome;
      const elapsedMs = performance.now() - beganMs;
      if (rejectsCredentials && !hasRenewed) {
        hasRenewed = true;
        this.#credentials.invalidate();
      } else if (retries === undefined || (elapsedMs >= retries.forMs && attempt >= retries.attempts))
        throw failure;
      if (elapsedMs >= reportDelayAfterMs) {
        onDelay?.(failure.message);
        onDelay = undefined;
      }
      await sleep(Math.min(backoffMs.first * 2 ** (attempt - 1), backoffMs.most) * (1 - Math.random() / 2));
    }
  }

  async #attempt(path: string, request: RequestInit, bytes: number): Promise<Buffer | FailedAttempt> {
    const { url, region } = this.#bucket;
    try {
      const keys = await this.#credentials.current();
      if (this.#signer?.keys !== keys)
        this.#signer = { keys, client: new AwsClient({ ...keys, region, service: "s3" }) };
      const signed = await this.#signer.client.sign(url + path, request);
      const signal = AbortSignal.timeout(attemptTimeout.ms + Math.ceil(bytes / attemptTimeout.bytesPerMs));
      // Do not follow redirects: a request's signature is valid for one host only.
      const response = await fetch(signed, { signal, redirect: "manual", dispatcher: http1Dispatcher });
      this.#hasServerEverAnswered = true;
      const body = Buffer.from(await response.arrayBuffer());
      return response.ok ? body : this.#parseErrorResponse(signed.method, response, body);
    } catch (error) {
      const { message, code, name } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
      const failure =
        error instanceof ArchiveFailure
          ? error
          : new ArchiveFailure(`${url} does not answer: ${message || code}`, error);
      // If the server has never answered, its address, its certificate or the AWS profile is probably wrong. Report
      // that without retrying for long.
      const isTransient = this.#hasServerEverAnswered || transientNetworkErrorCodes.test(`${code} ${name}`);
      return { failure, retries: isTransient ? this.#retries : quickRetries };
    }
  }

  #parseErrorResponse(method: string, response: Response, body: Buffer): FailedAttempt {
    const { status, headers } = response;
    const xml = body.subarray(0, 2_000).toString();
    const [code = ""] = xmlElementTexts(xml, "Code");
    const words = [code, ...xmlElementTexts(xml, "Message")].map(unescapeXml).join(": ");
    const region = headers.get("x-amz-bucket-region") ?? this.#bucket.region;
    const style = /virtual.?host|path.?style/i.test(words) ? "; set AWS_S3_ADDRESSING_STYLE=virtual" : "";
    const advice = region === this.#bucket.region ? style : `; set AWS_REGION=${region}`;
    const message = `${this.#bucket.url} answers ${method} with ${status} ${words}${advice}`;
    const failure = new ArchiveFailure(message, undefined, classifyFailure(response, code));
    const isThrottled = status === 429 || (code === "SlowDown" && method === "GET");
    if (isThrottled && this.#retries === quickRetries) return { failure, retries: throttlingRetries };
    if (
      (status >= 500 && status !== 501) ||
      status === 408 ||
      status === 429 ||
      transientErrorCodes.test(code)
    )
      return { failure, retries: this.#retries };
    return { failure, rejectsCredentials: status === 401 || credentialErrorCodes.test(code) };
  }
}
