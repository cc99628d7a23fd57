/**
 * `sale`: creates, lists, shows, pauses, resumes and ends sales, and sets how they admit buyers. It uses the API of the
 * running market.
 */

import type { components } from "../../client/api.generated.ts";
import type { saleSubcommands } from "../../features/waiting-room/subcommands.ts";
import {
  commandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../lib/command-line/command-failure.ts";
import type { FlagValues } from "../../lib/command-line/flags.ts";
import {
  createOperatorClient,
  errorMessageOf,
  type OperatorClient,
  requestJsonAsOperator,
} from "../../processes/supervisor/control/running-market.ts";

type Sale = components["schemas"]["Sale"];

type Flags = FlagValues<typeof saleSubcommands.sale.flags>;

const usage =
  "Usage: `sale create NAME --item NAME`, `sale list`, `sale pace NAME --pacing scarcest|total`, or `sale show|pause|resume|end NAME`.";

const statusDescriptions: Readonly<Record<Sale["status"], string>> = {
  scheduled: "buyers can join the queue, and nobody is admitted yet",
  open: "buyers are admitted while there are free units",
  paused: "nobody new is admitted, and buyers keep their places",
  ended: "its items need no ticket any more",
};

const saleHeadline = ({ name, status }: Sale): string =>
  `sale ${name} is ${status}: ${statusDescriptions[status]}`;

function formatSale(sale: Sale): string {
  const { items, products, opensAt, admissionSeconds, admitted, buyers, available, held, waiting } = sale;
  const facts = {
    items: items.join(", "),
    products: products.join(", "),
    opening: opensAt,
    units: available === undefined ? "" : `${available} available, ${held} held`,
    waiting: waiting === undefined ? "" : `about ${waiting}`,
    delay:
      sale.admitsIn === undefined
        ? ""
        : `nobody is admitted for ${sale.admitsIn} s, until all buyers have asked again`,
    admitted: `${admitted}, for ${admissionSeconds} s each; ${buyers} of them took units`,
    "per buyer": sale.unitsPerBuyer === undefined ? "" : `at most ${sale.unitsPerBuyer}`,
    pacing: sale.pacing === undefined ? "" : `by the ${sale.pacing} stock`,
    presale: sale.issued === undefined ? "" : `${sale.issued} issued`,
    "seed hash": sale.seedHash,
    seed: sale.seed ?? "",
  };
  const lines = Object.entries(facts).flatMap(([name, text]) =>
    text === "" ? [] : [name.padEnd(11) + text],
  );
  return [saleHeadline(sale), ...lines].join("\n");
}

function formatSaleTable(sales: readonly Sale[]): string {
  const rows = sales.map(({ status, opensAt, available, held, waiting, admitted, buyers, name }) => [
    ...[status, opensAt, available, held, waiting, admitted, buyers].map((cell) => String(cell ?? "-")),
    name,
  ]);
  const lines = [
    ["STATUS", "OPENING", "AVAILABLE", "HELD", "WAITING", "ADMITTED", "BUYERS", "NAME"],
    ...rows,
  ].map(([status = "", opening = "", ...rest]) => {
    const numbers = rest.slice(0, -1).map((cell) => cell.padStart(10));
    return `${status.padEnd(10)} ${opening.padEnd(24)}${numbers.join("")}  ${rest.at(-1)}`;
  });
  return sales.length === 0 ? "no sales" : lines.join("\n");
}

async function fetchAllSales(request: OperatorClient, after = "0"): Promise<readonly Sale[]> {
  const response = await request(`-/sales?after=${after}`);
  if (!response.ok) throw commandFailure(await errorMessageOf(response));
  const { data, next } = (await response.json()) as {
    readonly data: readonly Sale[];
    readonly next?: string;
  };
  return next === undefined ? data : [...data, ...(await fetchAllSales(request, next))];
}

/**
 * Performs an action such as `sale create` or `sale pause`. Returns the API reply's data for `--json`, and the text to
 * print otherwise.
 */
async function performSaleAction(
  flags: Flags,
  [action, name]: readonly string[],
): Promise<readonly [unknown, string]> {
  const {
    data,
    item: items,
    product: products,
    "opens-at": opensAt,
    "admission-seconds": admissionSeconds,
    "units-per-buyer": unitsPerBuyer,
    pacing,
  } = flags;
  const goods = { ...(items.length > 0 && { items }), ...(products.length > 0 && { products }) };
  const hasGoods = items.length + products.length > 0;
  if (action === "create" && name !== undefined) {
    if (!hasGoods)
      throw usageFailure(
        "A sale needs at least one --item NAME or --product NAME. Both flags may be repeated.",
      );
    const body = { name, ...goods, opensAt, admissionSeconds, unitsPerBuyer, pacing };
    const sale = await requestJsonAsOperator<Sale>(data, { method: "POST", path: "-/sales", body });
    return [sale, formatSale(sale)];
  }
  if (action !== "create" && (hasGoods || (opensAt ?? admissionSeconds ?? unitsPerBuyer) !== undefined))
    throw usageFailure(
      "--item, --product, --opens-at, --admission-seconds and --units-per-buyer apply only to `sale create`.",
    );
  if ((action === "pace") !== (pacing !== undefined)) throw usageFailure(usage);
  if (action === "list" && name === undefined) {
    const sales = await fetchAllSales(await createOperatorClient(data));
    return [sales, formatSaleTable(sales)];
  }
  // Reject "", "." and "..": no sale has such a name, and in a URL it would address another path.
  if (name === undefined || /^\.{0,2}$/.test(name)) throw usageFailure(usage);
  const path = `-/sales/${encodeURIComponent(name)}`;
  if (action === "show" || action === "pace") {
    const request = action === "show" ? { method: "GET", path } : { method: "PATCH", path, body: { pacing } };
    const sale = await requestJsonAsOperator<Sale>(data, request);
    return [sale, formatSale(sale)];
  }
  if (action !== "pause" && action !== "resume" && action !== "end") throw usageFailure(usage);
  const sale = await requestJsonAsOperator<Sale>(data, { method: "POST", path: `${path}/${action}` });
  return [sale, saleHeadline(sale)];
}

export async function run(flags: Flags, operands: readonly string[]): Promise<ExitCode> {
  const [data, text] = await performSaleAction(flags, operands);
  process.stdout.write(`${flags.json ? JSON.stringify(data) : text}\n`);
  return exitCodes.ok;
}
