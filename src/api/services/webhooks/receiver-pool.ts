/** Sends concurrent requests to one webhook's URL. It opens as many connections as there are requests in flight. */
import { type AttemptResult, ReceiverClient, type ReceiverOptions } from "./receiver.ts";

export class ReceiverPool {
  readonly #url: string;
  readonly #options: ReceiverOptions;
  readonly #all = new Set<ReceiverClient>();
  readonly #idle: ReceiverClient[] = [];

  constructor(url: string, options: ReceiverOptions) {
    this.#url = url;
    this.#options = options;
  }

  /** Sends one POST request. It never rejects: errors become failed attempts. */
  async post(
    body: string,
    headers: Readonly<Record<string, string>>,
    onStatus?: (status: number) => void,
  ): Promise<AttemptResult> {
    const client = this.#idle.pop() ?? new ReceiverClient(this.#url, this.#options);
    this.#all.add(client);
    const result = await client.post(body, headers, onStatus);
    this.#idle.push(client);
    return result;
  }

  /** Closes all connections. The requests in flight then fail. */
  close(): void {
    for (const client of this.#all) client.close();
  }
}
