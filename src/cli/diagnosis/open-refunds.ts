/** Finds unsettled and unconfirmed refunds before an erasure, which removes the references that are needed to pay them. */
import { CommandFailure, exitCodes } from "../../lib/command-line/command-failure.ts";
import { errorMessageOf, requestAsOperator } from "../../processes/supervisor/control/running-market.ts";

export interface OpenRefund {
  readonly orders: readonly number[];
  readonly references: readonly string[];
  readonly need: { readonly reason: string; readonly amountMinor: number };
}

/** Returns `undefined` if the market runs a version that cannot list them. */
export async function findOpenRefunds(
  data: string,
  filter: Readonly<Record<string, string>>,
): Promise<readonly OpenRefund[] | undefined> {
  const query = new URLSearchParams({ ...filter, unconfirmed: "true" });
  const found: OpenRefund[] = [];
  for (;;) {
    const response = await requestAsOperator(data, `purchases?${query}`);
    if (!response.ok) {
      const message = await errorMessageOf(response);
      if (response.status === 404) return undefined;
      throw new CommandFailure(exitCodes.failure, message, ["Nothing was erased."]);
    }
    const page = (await response.json()) as { readonly data: readonly OpenRefund[]; readonly next?: string };
    found.push(...page.data.map(({ orders, references, need }) => ({ orders, references, need })));
    if (page.next === undefined) return found;
    query.set("before", page.next);
  }
}

export const describeOpenRefund = ({ orders, references, need }: OpenRefund): string =>
  `Money is open for order #${orders.join(", #")}: ${need.reason}, up to ${need.amountMinor} in minor units, payments ${JSON.stringify(references)}.`;
