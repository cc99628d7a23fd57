/**
 * The bodies of deliveries. A change may wait for hours, and its customer's data may be erased meanwhile. So a change with
 * customer data is sent only if it was read within the last `changeFeedLimits.freshMs`. The reply to an erasure is
 * delayed by the same time, so that no attempt that begins after that reply has erased data.
 */
import { schema } from "../../../app/schema.ts";
import { type Position, position } from "../../../lib/units.ts";
import { hasPersonalTexts, personalRowOf } from "../../../market/changes/erased-rows.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import { type ChangePage, type RenderedChange, renderChanges } from "../../http/pages/render-change-page.ts";
import { changeFeedLimits } from "../../http/request/limits.ts";
import type { DeliveredChange } from "../../http/request/tracing.ts";
import { eventType, orderOfChange } from "./event-types.ts";
import { webhookLimits } from "./limits.ts";

export interface WebhookMessage extends DeliveredChange {
  /** The change's id, the same in all attempts. */
  readonly id: string;
  readonly body: string;
}

export interface MessageSource {
  readonly renderer: Renderer;
  /**
   * Reads a page of the changes after this position, from a state that includes every change acknowledged before the
   * call. Resolves to undefined if no replica answers.
   */
  readLatest(after: Position): Promise<ChangePage | undefined>;
  /** Monotonic milliseconds. */
  now(): number;
}

interface RecentPage {
  readonly untilMs: number;
  readonly changes: ReadonlyMap<string, RenderedChange>;
}

/**
 * Whether a change in the feed contains erasable texts, with or without a customer. Its note also counts as
 * personal data, because erasing a customer erases the notes of the commands that concerned them.
 */
const hasPersonalData = ({ actor, change }: RenderedChange): boolean =>
  hasPersonalTexts(personalRowOf(schema, change) ?? {}) ||
  // A cancellation shows its order with the texts of all earlier events.
  change.kind === "order-cancelled" ||
  hasPersonalTexts(actor?.note ?? {});

function toMessage(change: RenderedChange): WebhookMessage {
  const { id, kind, row, json } = change;
  const type = eventType(kind);
  const timestamp = new Date(row.at).toISOString();
  const body = `{"type":"${type}","timestamp":"${timestamp}","data":${json}}`;
  return { id, body, type, position: row.position, order: orderOfChange(change) };
}

/** Returns a change's message, unless an erasure could change it, or it is too large to keep. */
export const lastingMessage = (change: RenderedChange): WebhookMessage | undefined =>
  hasPersonalData(change) || change.json.length > webhookLimits.keptCharacters
    ? undefined
    : toMessage(change);

/** Reads changes again just before they are sent. It reads one page at a time, which concurrent attempts share. */
export class FreshMessages {
  readonly #source: MessageSource;
  #pages: readonly RecentPage[] = [];
  #reading: Promise<RecentPage | undefined> | undefined;

  constructor(source: MessageSource) {
    this.#source = source;
  }

  /** Resolves to undefined if no replica answers. */
  async read(id: string, at: Position): Promise<WebhookMessage | undefined> {
    const askedMs = this.#source.now();
    const findPage = (): RecentPage | undefined =>
      this.#pages.findLast(({ untilMs, changes }) => askedMs < untilMs && changes.has(id));
    while (this.#reading !== undefined && findPage() === undefined)
      if ((await this.#reading) === undefined) return undefined;
    const change = (findPage() ?? (await this.#readPage(at)))?.changes.get(id);
    return change && toMessage(change);
  }

  #readPage(from: Position): Promise<RecentPage | undefined> {
    const { readLatest, renderer, now } = this.#source;
    const untilMs = now() + changeFeedLimits.freshMs;
    this.#reading = readLatest(position(from - 1)).then((read) => {
      this.#reading = undefined;
      if (read === undefined) return undefined;
      const changes = new Map(
        Array.from(renderChanges(renderer, read.rows), (change) => [change.id, change]),
      );
      const page = { untilMs, changes };
      this.#pages = [...this.#pages.filter((recent) => now() < recent.untilMs), page];
      return page;
    });
    return this.#reading;
  }
}
