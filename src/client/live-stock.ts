/** Follows the live stream of an item's or product's stock (docs/build/live-stock.md), and reconnects when it breaks. */
import { readData, unexpected } from "./answers.ts";
import { eventDataReader } from "./event-data.ts";
import { ClientFailure, isInterruption } from "./failure.ts";
import { parseLiveStock } from "./parse.ts";
import { type Requester, withQuery } from "./requester.ts";
import type { Lasting, LiveStock, LiveSubject } from "./sale-types.ts";

/**
 * The service writes a keep-alive comment every 15 s, so a stream that is silent for this long has lost its connection.
 */
const streamSilenceMsMax = 40_000;

export async function* followStock(
  api: Requester,
  of: LiveSubject,
  { signal, onInterruption }: Lasting,
): AsyncGenerator<LiveStock, never, undefined> {
  for (let hasBegun = false; ;) {
    try {
      for await (const update of streamOneConnection(api, of, signal)) {
        hasBegun = true;
        yield update;
      }
    } catch (error) {
      if (!hasBegun || !isInterruption(error)) throw error;
      onInterruption?.(error);
    }
    await api.sender.pauseAfterInterruption(signal);
  }
}

/** Yields the updates of one connection. Throws `unreachable` when the connection ends. */
async function* streamOneConnection(
  api: Requester,
  of: LiveSubject,
  signal: AbortSignal | undefined,
): AsyncGenerator<LiveStock, never, undefined> {
  const connection = new AbortController();
  const close = (): void => connection.abort();
  signal?.addEventListener("abort", close);
  try {
    const request = api.request("GET", withQuery("/-/live", of), undefined, { accept: "text/event-stream" });
    const { answer } = await api.sender.send(
      { ...request, streamUntil: connection.signal },
      { kind: "read" },
      { signal },
    );
    if (answer.stream === undefined) throw unexpected(answer, undefined);
    const eventsIn = eventDataReader();
    for (;;) {
      const silence = setTimeout(close, streamSilenceMsMax);
      const piece = await answer.stream().catch(() => undefined);
      clearTimeout(silence);
      api.sender.checkOpen(signal);
      if (piece === undefined)
        throw new ClientFailure("unreachable", `GET ${request.path}: the stream was interrupted`, {
          definite: true,
        });
      // A caller who is slower than the stream needs only the newest event.
      const newest = eventsIn(piece).at(-1);
      if (newest !== undefined) yield readData({ ...answer, body: newest }, parseLiveStock);
    }
  } finally {
    signal?.removeEventListener("abort", close);
    close();
  }
}
