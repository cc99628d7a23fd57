/**
 * Serves `GET /<resource>`, `/orders` and `/changes` with `format=csv` or `format=jsonl`: a whole table in one reply,
 * for spreadsheets and programs. The table is read and sent page by page, so its size does not matter.
 *
 * A client must be able to tell an interrupted export from a complete one. HTTP/1.1 marks the end with a last chunk.
 * HTTP/1.0, which some proxies use, has no chunks. So there the export is first written to a temporary file, and then
 * sent with its length.
 */

import {
  type ExportOptions,
  exportMediaTypes,
  type TableTextGenerator,
} from "../../../api/http/exports/export-table.ts";
import { TableReads, TableRefused, TableUnavailable } from "../../../api/http/exports/table-reads.ts";
import type { ReadServices } from "../../../api/http/reads/read-services.ts";
import { allowOperators, recheckPermission } from "../../../api/http/request/caller.ts";
import {
  cacheControl,
  type NodeHttpContext,
  respondProblem,
  whenDrained,
} from "../../../api/http/request/http-context.ts";
import { exportLimits } from "../../../api/http/request/limits.ts";
import { recordReplyDuration } from "../../../api/http/request/metrics.ts";
import { readTimedOut, tooManyListRequests } from "../../../api/http/request/problem.ts";
import { isDisconnected } from "../../../api/http/request/unread-replies.ts";
import type { Exporter } from "../../../api/http/route-context.ts";
import type { ChangeContext } from "../../../api/http/writes/change-context.ts";

export class Exports implements Exporter {
  readonly #context: ChangeContext;
  readonly #services: ReadServices;
  readonly #market: string;
  readonly #openExports = new Set<NodeHttpContext>();

  constructor(context: ChangeContext, services: ReadServices, market: string) {
    this.#context = context;
    this.#services = services;
    this.#market = market;
  }

  send<Options>(
    http: NodeHttpContext,
    table: TableTextGenerator<Options>,
    options: Options & ExportOptions,
  ): void {
    const open = [...this.#openExports];
    if (
      open.length >= exportLimits.open ||
      open.filter(({ response }) => !response.writableNeedDrain).length >= exportLimits.producing ||
      (isSpooled(http) && open.filter(isSpooled).length >= exportLimits.spooled)
    )
      return respondProblem(http, tooManyListRequests);
    this.#openExports.add(http);
    void this.#send(table, http, options).finally(() => this.#openExports.delete(http));
    return undefined;
  }

  async #send<Options>(
    table: TableTextGenerator<Options>,
    http: NodeHttpContext,
    options: Options & ExportOptions,
  ): Promise<void> {
    const { response } = http;
    try {
      const reads = await TableReads.open(this.#services, http);
      const texts = whileConnected(http, table(reads, this.#context.renderer, options, this.#market));
      const headers = ["cache-control", cacheControl, "content-type", exportMediaTypes[options.format]];
      await (isSpooled(http) ? sendWithContentLength : sendParts)(http, headers, texts);
    } catch (error) {
      if (error instanceof TableRefused) return respondProblem(http, error.problem);
      if (!(error instanceof TableUnavailable)) throw error;
      // Abort the connection, so that the client can tell that the reply is incomplete.
      if (response.headersSent || isDisconnected(http)) response.destroy();
      else respondProblem(http, readTimedOut);
    }
  }
}

const isSpooled = ({ request }: NodeHttpContext): boolean => request.httpVersion !== "1.1";

async function* whileConnected<Part>(
  http: NodeHttpContext,
  parts: AsyncIterable<Part>,
): AsyncGenerator<Part, void> {
  for await (const part of parts) {
    if (isDisconnected(http)) return;
    if ((await recheckPermission(http.caller, allowOperators("read", "stock", "fulfill"))) !== undefined)
      throw new TableUnavailable();
    yield part;
  }
}

/**
 * Streams the parts as the reply body. The headers are sent only with the first part, so that an earlier failure can
 * still return an error status.
 */
async function sendParts(
  http: NodeHttpContext,
  headers: string[],
  parts: AsyncIterable<string | Uint8Array>,
): Promise<void> {
  const { request, response, metrics, route, startedMs } = http;
  for await (const part of parts) {
    if (!response.headersSent) response.writeHead(200, headers);
    // Write bytes. Node measures a string in bytes when it asks us to wait, but in characters when it decides whether
    // to emit "drain", so a text beyond ASCII could wait forever.
    if (part.length > 0 && !response.write(Buffer.from(part))) await whenDrained(response, request.socket);
  }
  if (isDisconnected(http)) return;
  if (!response.headersSent) response.writeHead(200, headers);
  response.end();
  recordReplyDuration(metrics, route, http.now() - startedMs);
}

async function sendWithContentLength(
  http: NodeHttpContext,
  headers: string[],
  texts: AsyncIterable<string>,
): Promise<void> {
  const { spool } = await import("./spool.ts");
  const file = await spool(texts);
  if ("status" in file) return respondProblem(http, file);
  const content = whileConnected<Uint8Array>(http, file.content);
  // If the temporary file cannot be read, close the connection. The client notices, because it gets fewer bytes than
  // `Content-Length` announced.
  return await sendParts(http, [...headers, "content-length", String(file.bytes)], content).catch(() => {
    http.response.destroy();
  });
}
