/**
 * A minimal parser that splits the bytes from a front-end's connection into HTTP replies. Load generators use it
 * because it takes less CPU time than Node's HTTP client.
 */

export interface RawReply {
  readonly status: number;
  readonly body: string;
  header(name: string): string | undefined;
}

/**
 * Returns a handler for a socket's data, which must be decoded as latin1. It calls `each` for every complete reply.
 * Every reply must have a `Content-Length`.
 */
export function createReplySplitter(each: (reply: RawReply) => void): (text: string) => void {
  let received = "";
  return (text) => {
    received += text;
    for (;;) {
      const headEnd = received.indexOf("\r\n\r\n");
      if (headEnd < 0) return;
      const head = received.slice(0, headEnd);
      const header = (name: string): string | undefined =>
        new RegExp(`^${name}: *(.*)$`, "im").exec(head)?.[1];
      const bodyEnd = headEnd + 4 + Number(header("content-length") ?? 0);
      if (received.length < bodyEnd) return;
      const body = Buffer.from(received.slice(headEnd + 4, bodyEnd), "latin1").toString();
      received = received.slice(bodyEnd);
      each({ status: Number(head.slice(9, 12)), body, header });
    }
  };
}
