/**
 * The raw HTTP requests that a shop's page sends cross-origin to a sale's queue, with the headers of a real browser.
 */
import { shopOrigin } from "./workload.ts";

export const queuePath = "/sales/drop/queue";

const browserHeaders = [
  "Host: localhost",
  "Connection: keep-alive",
  "User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36",
  "Accept: */*",
  `Origin: ${shopOrigin}`,
  "Sec-Fetch-Site: same-site",
  "Sec-Fetch-Mode: cors",
  "Sec-Fetch-Dest: empty",
  `Referer: ${shopOrigin}/`,
  "Accept-Encoding: gzip, deflate, br, zstd",
  "Accept-Language: en-US,en;q=0.9",
].join("\r\n");

export const preflightRequest = `OPTIONS ${queuePath} HTTP/1.1\r\n${browserHeaders}\r\nAccess-Control-Request-Method: POST\r\nAccess-Control-Request-Headers: authorization,content-type\r\n\r\n`;

/**
 * Builds the HTTP request with which a queued buyer's browser polls the waiting room. Without a `token`, it builds the
 * shorter request that a shop's server would send.
 */
export function pollRequest(token: string | undefined, body: string, length = `${body.length}`): string {
  const fields =
    token === undefined ? "Host: localhost" : `Authorization: Bearer ${token}\r\n${browserHeaders}`;
  return `POST ${queuePath} HTTP/1.1\r\nContent-Length: ${length}\r\nContent-Type: application/json\r\n${fields}\r\n\r\n${body}`;
}
