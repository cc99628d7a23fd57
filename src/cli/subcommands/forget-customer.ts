/**
 * `forget-customer CUSTOMER`: erases a customer's personal data from the running market, repeating the API request
 * until all their orders are done.
 */

import type { customerSubcommands } from "../../features/customers/subcommands.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import type { FlagValues } from "../../lib/command-line/flags.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { requestJsonAsOperator } from "../../processes/supervisor/control/running-market.ts";
import { describeOpenRefund, findOpenRefunds, type OpenRefund } from "../diagnosis/open-refunds.ts";
import { listSetAsideData, removalAdvice } from "../diagnosis/set-aside-data.ts";

interface ErasureReply {
  readonly orders: number;
  readonly unshipped?: readonly number[];
  readonly next?: string;
}

type Flags = FlagValues<(typeof customerSubcommands)["forget-customer"]["flags"]>;

/** The filter of `GET /purchases` for what is to be erased, or `undefined` for a hold without an order. */
async function purchaseFilter(
  { data, order, hold }: Flags,
  customer: string | undefined,
): Promise<Record<string, string> | undefined> {
  if (customer !== undefined) return { customer };
  const request = { method: "GET", path: `holds/${encodeURIComponent(hold ?? "")}` };
  const number = order ?? (await requestJsonAsOperator<{ readonly order?: number }>(data, request)).order;
  return number === undefined ? undefined : { order: `${number}` };
}

/** Names the open refunds and unpaid purchases while their references are still known. The market decides what they prevent. */
async function reportOpenMoney(flags: Flags, customer: string | undefined): Promise<readonly OpenRefund[]> {
  const filter = await purchaseFilter(flags, customer);
  const open = filter ? await findOpenRefunds(flags.data, filter) : [];
  if (open.length > 0 && !flags.json)
    console.error(
      `${open.map(describeOpenRefund).join("\n")}\nAfter the erasure, no program can pay these, and Bazaar cannot tell you who the buyer is (docs/build/payouts.md).`,
    );
  return open;
}

/** An erasure ends the customer's holds, but not while an upgrade is incomplete. So this asks what became of one. */
async function describeErasedHold(data: string, id: string): Promise<string> {
  const { status, order } = await requestJsonAsOperator<{ readonly status: string; readonly order?: number }>(
    data,
    { method: "GET", path: `holds/${id}` },
    "The customer is erased.",
  );
  if (order !== undefined) return `The customer's hold ${id} has become order #${order}.`;
  return status === "active"
    ? `The customer's hold ${id} can still be paid, which may store an address again. Once its order has shipped, run ${quoteCommand("forget-customer", `--hold ${id}`)}.`
    : `The customer's hold ${id} has ended. If its payment still arrives, Bazaar makes no order, and says that a refund is due.`;
}

export async function run(flags: Flags, [customer]: readonly string[]): Promise<ExitCode> {
  const { order, hold, force } = flags;
  if ([customer, order, hold].filter((each) => each !== undefined).length !== 1)
    throw usageFailure("`forget-customer` needs exactly one of CUSTOMER, --order and --hold.");
  if (force && flags["if-settled"])
    throw usageFailure("--force contradicts --if-settled. Leave one of them out.");
  const active: readonly { readonly id: string }[] =
    customer && !flags.json
      ? await requestJsonAsOperator(
          flags.data,
          { method: "GET", path: `holds?${new URLSearchParams({ customer })}` },
          "Nothing was erased. Run the command again.",
        )
      : [];
  const openRefunds = await reportOpenMoney(flags, customer);
  let orders = 0;
  const unshipped: number[] = [];
  let after: string | undefined = "0";
  while (after !== undefined) {
    // `force` is sent even if false, so that a front-end that would erase without a check refuses the request.
    const request = {
      method: "POST",
      path: "customers/forget",
      body: { customer, order, hold, after, force },
    };
    const data: ErasureReply = await requestJsonAsOperator(
      flags.data,
      request,
      `Run the command again to finish the erasure.${force ? "" : " To erase despite unshipped orders and refunds that may be unpaid, add --force."}`,
    );
    orders += data.orders;
    unshipped.push(...(data.unshipped ?? []));
    after = data.next;
  }
  const setAside = await listSetAsideData(flags.data);
  const lists = Object.entries({ unshipped, openRefunds, setAside }).filter(([, list]) => list.length > 0);
  process.stdout.write(
    flags.json
      ? `${JSON.stringify({ orders, ...Object.fromEntries(lists) })}\n`
      : `${customer ?? "Personal data"} is erased from ${orders} ${orders === 1 ? "order" : "orders"}, and from their holds\n`,
  );
  if (unshipped.length > 0 && !flags.json)
    console.error(
      `These orders of the customer have units that are not yet shipped: #${unshipped.join(", #")}. Their metadata, including any address, is now erased. Unless you have the address elsewhere, cancel each order of which nothing has left. Of the others, return the unshipped units. The balance of each purchase then shows what is to be refunded.`,
    );
  for (const { id } of active) console.error(await describeErasedHold(flags.data, id));
  if (orders + active.length === 0 && customer !== undefined && !flags.json)
    console.error(
      "No order matches this name, so check its spelling. Names are case-sensitive, except for e-mail addresses. Any holds and waiting-list entries under this name were erased. To erase what was stored after an earlier erasure, use --order or --hold.",
    );
  if (setAside.length > 0 && !flags.json)
    console.error(
      `Nothing was erased from the old copies of the data that healing or a recovery has left on this host.\n${removalAdvice(setAside)}`,
    );
  return exitCodes.ok;
}
