/**
 * What has really happened to the money of one purchase, kept by plain arithmetic. No amount is read from the market.
 * Every order has one unit, so the purchase is worth the newest order's price less its refunds.
 */
import assert from "node:assert/strict";
import { MockProvider, sum } from "./mock-provider.ts";

export type Account = "cash" | "bank";

export class TrueBooks {
  readonly provider = new MockProvider();
  /** The till's roll and the bank statement. An entry is `isLost` if a restore has lost the market's record of it. */
  readonly entries: { atMs: number; account: Account; amountMinor: number; isLost?: true }[] = [];
  valueMinor = 0;
  isErased = false;
  /** The debts that staff have given up, or evened out without recording it. */
  waivedMinor = 0;
  /** How much higher the true debt is than a market can know, because records were lost. */
  gapMinor = 0;
  /** How much people have raised the buyer's debt in all. A request that was already on its way cannot know of that. */
  raisedMinor = 0;
  /** The part of `raisedMinor` that only the provider knows: refunds in its dashboard, and payments that fell short. */
  raisedAtProviderMinor = 0;
  /** The provider's rows, and `raisedAtProviderMinor`, when the program that copied them last began to read. */
  copied = this.providerState();

  providerState(): { readonly rows: string; readonly raisedMinor: number } {
    return { rows: JSON.stringify(this.provider.refunds), raisedMinor: this.raisedAtProviderMinor };
  }

  /** Whether the market has been told all that the provider knows. */
  get isCopied(): boolean {
    return JSON.stringify(this.copied) === JSON.stringify(this.providerState());
  }

  /** Positive if the buyer owes it, and negative if the shop does. */
  get debtMinor(): number {
    return this.valueMinor - this.provider.held() - sum(this.entries) - this.waivedMinor;
  }

  /** Call it once money has left. The buyer may have got too much only by what the payer could not know. */
  assertNotPaidTwice(payer: string, unknownMinor: number): void {
    assert.ok(this.debtMinor <= unknownMinor, `paid twice: ${payer} has paid ${this.debtMinor} too much`);
  }
}
