/** Loads the webhook delivery code on demand, and starts it once the market has a webhook. Most markets have none. */
import type { FeatureSample } from "../../http/feature-api.ts";
import type { Deliveries, DeliveriesOwner } from "./deliveries.ts";

export type LazyDeliveriesOwner = Omit<DeliveriesOwner, "connections"> & {
  /** Whether webhooks may point to this machine or to private networks. */
  readonly allowsPrivate: boolean;
};

export class LazyDeliveries {
  readonly #owner: LazyDeliveriesOwner;
  #deliveries: Deliveries | undefined;
  #loading = false;
  #stopped = false;

  constructor(host: LazyDeliveriesOwner) {
    this.#owner = host;
  }

  tick(nowMs: number): void {
    if (this.#deliveries !== undefined) this.#deliveries.tick(nowMs);
    else if (this.#owner.replicas.hasWork && !this.#loading) void this.#load();
  }

  async #load(): Promise<void> {
    this.#loading = true;
    const { Deliveries: Loaded } = await import("./deliveries.ts");
    const { allowsAllAddresses, publicAddressCheck } = await import("./address-guard.ts");
    const allows = this.#owner.allowsPrivate ? allowsAllAddresses : publicAddressCheck();
    if (!this.#stopped) this.#deliveries = new Loaded({ ...this.#owner, connections: { allows } });
  }

  stop(): void {
    this.#stopped = true;
    this.#deliveries?.stop();
  }

  samples(): readonly FeatureSample[] {
    return this.#deliveries?.samples() ?? [];
  }
}
