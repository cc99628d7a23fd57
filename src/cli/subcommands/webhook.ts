/** `webhook`: adds, lists, moves, removes and resumes webhooks, and rotates their secrets, over the API. */

import type { webhookSubcommands } from "../../features/webhooks/subcommands.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import type { FlagValues } from "../../lib/command-line/flags.ts";
import { requestJsonAsOperator } from "../../processes/supervisor/control/running-market.ts";
import { alignColumns } from "../output/columns.ts";

interface Webhook {
  readonly id: number;
  readonly url: string;
  readonly status: string;
  readonly delivered: number;
  readonly dropped?: number;
  readonly countIncomplete?: boolean;
  readonly error?: string;
  readonly secret?: string;
  readonly overlapEndsAt?: string;
}

interface WebhookRequest {
  readonly method: "GET" | "POST" | "PATCH" | "DELETE";
  readonly path: string;
  readonly body?: object;
  /** Formats the API reply's data for printing without `--json`. */
  readonly text: (data: unknown) => string;
}

const usage =
  "Usage: `webhook add URL`, `webhook list`, `webhook move ID URL`, `webhook remove ID`, `webhook resume ID` or `webhook rotate ID [--overlap SECONDS]`.";

function formatAddedWebhook(data: unknown): string {
  const { id, url, secret } = data as Webhook;
  return `webhook ${id} gets every change from now on: ${url}\nsecret (not shown again): ${secret}\n`;
}

function formatRotatedSecret(data: unknown): string {
  const { id, secret, overlapEndsAt } = data as Webhook;
  return `webhook ${id} has a new secret; the previous one also signs until ${overlapEndsAt}\nsecret (not shown again): ${secret}\n`;
}

function formatMovedWebhook(data: unknown): string {
  const { id, url, status } = data as Webhook;
  const when = status === "active" ? "now" : `after \`webhook resume ${id}\``;
  return `webhook ${id} continues ${when}, with the same secret: ${url}\n`;
}

function formatRemovedWebhook(data: unknown): string {
  const { id, delivered, dropped, countIncomplete } = data as Webhook;
  const loss = `undelivered changes: ${dropped}${countIncomplete ? " or more" : ""}; GET /changes?after=${delivered} still lists them\n`;
  return `webhook ${id} is removed\n${dropped || countIncomplete ? loss : ""}`;
}

function formatWebhookTable(data: unknown): string {
  const webhooks = data as readonly Webhook[];
  if (webhooks.length === 0) return "no webhooks\n";
  const rows = webhooks.map(({ id, url, status, error }) => [
    String(id),
    status,
    error === undefined ? url : `${url}  (${error})`,
  ]);
  return `${alignColumns([["ID", "STATUS", "URL"], ...rows], [10, 8])}\n`;
}

function buildWebhookRequest(
  [action, operand, url]: readonly string[],
  overlapSeconds: number | undefined,
): WebhookRequest {
  if (action !== "rotate" && overlapSeconds !== undefined)
    throw usageFailure("--overlap applies only to `webhook rotate`.");
  if (action === "list" && operand === undefined)
    return { method: "GET", path: "webhooks", text: formatWebhookTable };
  if (operand === undefined || (action === "move") !== (url !== undefined)) throw usageFailure(usage);
  if (action === "add")
    return { method: "POST", path: "webhooks", body: { url: operand }, text: formatAddedWebhook };
  if (!/^\d+$/.test(operand))
    throw usageFailure("The ID of a webhook must be a number. `webhook list` shows the IDs.", usage);
  const path = `webhooks/${operand}`;
  if (action === "remove") return { method: "DELETE", path, text: formatRemovedWebhook };
  if (action === "move") return { method: "PATCH", path, body: { url }, text: formatMovedWebhook };
  if (action === "rotate")
    return { method: "POST", path: `${path}/rotate`, body: { overlapSeconds }, text: formatRotatedSecret };
  if (action === "resume")
    return { method: "POST", path: `${path}/resume`, text: () => `webhook ${operand} is tried again now\n` };
  throw usageFailure(usage);
}

export async function run(
  flags: FlagValues<typeof webhookSubcommands.webhook.flags>,
  operands: readonly string[],
): Promise<ExitCode> {
  const { text, ...request } = buildWebhookRequest(operands, flags.overlap);
  const data = await requestJsonAsOperator(flags.data, request);
  process.stdout.write(flags.json ? `${JSON.stringify(data)}\n` : text(data));
  return exitCodes.ok;
}
