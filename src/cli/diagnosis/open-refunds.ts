/** Finds open refunds and unpaid orders before an erasure, which removes what is needed to pay or collect them. */
import { commandFailure } from "../../lib/command-line/command-failure.ts";
import type { Balance, Need } from "../../market/money/book/balance.ts";
import { errorMessageOf, requestAsOperator } from "../../processes/supervisor/control/running-market.ts";

export interface OpenRefund {
  readonly orders: readonly number[];
  readonly references: readonly string[];
  readonly need: Need;
  readonly balance: Balance;
}

export async function findOpenRefunds(
  data: string,
  filter: Readonly<Record<string, string>>,
): Promise<readonly OpenRefund[]> {
  const query = new URLSearchParams(filter);
  const found: OpenRefund[] = [];
  for (;;) {
    const response = await requestAsOperator(data, `purchases?${query}`);
    if (!response.ok) throw commandFailure(await errorMessageOf(response), "Nothing was erased.");
    const page = (await response.json()) as { readonly data: readonly OpenRefund[]; readonly next?: string };
    found.push(
      ...page.data.map(({ orders, references, need, balance }) => ({ orders, references, need, balance })),
    );
    if (page.next === undefined) return found;
    query.set("before", page.next);
  }
}

export function describeOpenRefund({ orders, references, need, balance }: OpenRefund): string {
  const { owedBy, amountMinor, unverified } = balance;
  const debt = {
    buyer: `the buyer owes ${amountMinor} in minor units`,
    shop: `you owe the buyer ${amountMinor} in minor units`,
    nobody: "nothing is owed",
  }[owedBy];
  return `Money is open for order #${orders.join(", #")}: ${need.reason}, ${debt}${unverified ? " (unverified)" : ""}, payments ${JSON.stringify(references)}.`;
}
