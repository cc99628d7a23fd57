/** The events that front-ends report about webhook deliveries. */
import { bad, good, notable } from "../../lib/event.ts";

interface Failure {
  readonly webhook: number;
  readonly error: string;
}

export const webhookEvents = {
  "webhook-failing": notable<Failure>("webhooks", ({ webhook, error }) => {
    return `cannot deliver to webhook ${webhook} (${error}), and tries again`;
  }),
  "webhook-recovered": good<{ webhook: number }>("webhooks", ({ webhook }) => {
    return `delivers to webhook ${webhook} again`;
  }),
  "webhook-failed": bad<Failure>("webhooks", ({ webhook, error }) => {
    return `webhook ${webhook} has failed (${error}): deliveries wait for \`webhook resume ${webhook}\``;
  }),
};
