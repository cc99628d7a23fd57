/**
 * Wraps the production `ReceiverPool`, so that a run can see when a front-end sends a webhook's request, and when it
 * stops waiting for the answer. A receiver can see neither.
 */
import type { AttemptResult, ReceiverOptions } from "../../../src/api/services/webhooks/receiver.ts";
import { ReceiverPool as ProductionPool } from "../../../src/api/services/webhooks/receiver-pool.ts";
import type { Machine } from "../machines/machine.ts";
import type { Schedule } from "../machines/schedule.ts";
import { currentMachine } from "./clock.ts";

/** Called for each request. The function that it returns is called when the request has ended. */
type RequestWatcher = (sender: Machine, url: string, body: string) => () => void;

export const webhookRequestWatchers: WeakMap<Schedule, RequestWatcher> = new WeakMap();

export class ReceiverPool extends ProductionPool {
  readonly #url: string;

  constructor(url: string, options: ReceiverOptions) {
    super(url, options);
    this.#url = url;
  }

  override async post(body: string, headers: Readonly<Record<string, string>>): Promise<AttemptResult> {
    const sender = currentMachine();
    const onEnd = webhookRequestWatchers.get(sender.schedule)?.(sender, this.#url, body);
    const result = await super.post(body, headers);
    onEnd?.();
    return result;
  }
}
