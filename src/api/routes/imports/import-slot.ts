/**
 * Receives one imported file at a time, because an import keeps its whole file in memory. Any content type is accepted,
 * because the format is detected from the bytes.
 */

import { importLimits } from "../../../imports/findings/limits.ts";
import { headerValue } from "../../http/request/header-value.ts";
import { isLastReplySent, type NodeHttpContext, respondProblem } from "../../http/request/http-context.ts";
import { appendBytes, isCrossOrigin } from "../../http/request/json-body.ts";
import { malformed, type Problem, problem } from "../../http/request/problem.ts";

const fileTooLargeProblem = problem(
  "too-large",
  `The file is larger than ${importLimits.fileBytes / 1024 / 1024} MiB. Split it into smaller ones, each with the column names.`,
);

/** The content types of HTML forms, which browsers send without a CORS preflight. */
const formContentTypes = /^(?:text\/plain|multipart\/form-data|application\/x-www-form-urlencoded)\b/i;

function checkUploadHeaders(http: NodeHttpContext): Problem | undefined {
  const { request } = http;
  const type = headerValue(request, "content-type");
  if (type !== undefined && /^multipart\//i.test(type))
    return problem("unsupported-media-type", "Send the file itself as the body, not as a form.");
  if ((type === undefined || formContentTypes.test(type)) && isCrossOrigin(http))
    return problem("unsupported-media-type", "Send Content-Type: text/csv.");
  const encoding = headerValue(request, "content-encoding");
  if (encoding !== undefined && encoding.toLowerCase() !== "identity")
    return problem("unsupported-media-type", "Send the file without Content-Encoding.");
  const length = Number(headerValue(request, "content-length"));
  return length > importLimits.fileBytes ? fileTooLargeProblem : undefined;
}

/** If the upload is unusable, this answers the request, and resolves to `undefined`. */
function receiveFile(http: NodeHttpContext): Promise<Uint8Array | undefined> {
  const { request } = http;
  const { promise, resolve } = Promise.withResolvers<Uint8Array | undefined>();
  let refusal = checkUploadHeaders(http);
  // A client that sends `Expect: 100-continue` has not sent its body yet, so it can be refused at once.
  if (refusal && headerValue(request, "expect")) return Promise.resolve(void respondProblem(http, refusal));
  let bytes: Buffer = Buffer.alloc(0);
  let length = 0;
  request.on("data", (chunk: Buffer) => {
    const before = length;
    length += chunk.length;
    if (length > importLimits.fileBytes) refusal ??= fileTooLargeProblem;
    if (refusal === undefined) {
      bytes = appendBytes(bytes, before, chunk);
      return;
    }
    bytes = Buffer.alloc(0);
    // Keep draining the refused upload, up to a limit, because clients read the reply only after sending it.
    if (length <= importLimits.drainBytes) return;
    respondProblem(http, refusal, ["connection", "close"]);
    request.destroy();
  });
  request.on("end", () => {
    if (isLastReplySent(http)) return;
    if (length === 0) refusal ??= malformed("The body is empty; send the file as the body.");
    if (refusal !== undefined) respondProblem(http, refusal);
    resolve(refusal === undefined ? bytes.subarray(0, length) : undefined);
  });
  // Handles an aborted upload. `close` is also emitted after a complete one, but then the promise is already resolved.
  request.on("close", () => resolve(undefined));
  return promise;
}

const importInProgress = problem(
  { reason: "import-in-progress", status: 409 },
  "Another import is in progress at this front-end. Nothing happened; try again in a few seconds.",
);

export class ImportSlot {
  #isTaken = false;

  /** Refuses the request if another import is running. `work` must answer the request, and must not reject. */
  run(http: NodeHttpContext, work: (file: Uint8Array) => Promise<void>): void {
    if (this.#isTaken) return respondProblem(http, importInProgress);
    this.#isTaken = true;
    http.request.socket.setTimeout(importLimits.replyMs);
    const done = receiveFile(http).then((file) => file && work(file));
    return void done.finally(() => {
      this.#isTaken = false;
    });
  }
}
