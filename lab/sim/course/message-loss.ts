/** Loses messages as TCP can: the connection breaks, and what was sent on it last never arrives. */
import type { Machine } from "../machines/machine.ts";
import type { Channel, NetworkTap, Payload } from "../machines/network.ts";

export class MessageLoss implements NetworkTap {
  /** The link whose connections break when they deliver a message. `undefined` if no link is lossy. */
  link: { readonly from: Machine; readonly to: Machine } | undefined;

  sent({ from, to }: Channel, payload: Payload, arrive: () => void): () => void {
    return () => {
      if (from !== this.link?.from || to !== this.link.to) return arrive();
      from.schedule.trace(() => `== a message ${from.name} -> ${to.name} is lost, and its connection breaks`);
      payload.socket.destroy();
    };
  }
}
