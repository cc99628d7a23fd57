/** `webhook`: manages webhooks, their secrets and their failing changes, over the API. */

import { wantedTypes } from "../../api/services/webhooks/event-types.ts";
import type { components } from "../../client/api.generated.ts";
import type { webhookSubcommands } from "../../features/webhooks/subcommands.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import type { FlagValues } from "../../lib/command-line/flags.ts";
import { requestJsonAsOperator } from "../../processes/supervisor/control/running-market.ts";
import { alignColumns } from "../output/columns.ts";

type Webhook = components["schemas"]["Webhook"] & { readonly secret?: string };
type Flags = FlagValues<typeof webhookSubcommands.webhook.flags>;

/** The action to which each flag applies. */
const actionOfFlag = { overlap: "rotate", types: "add", "exclude-types": "add", concurrency: "add" } as const;
/** `--json` has the others. */
const listedFailuresMax = 10;

interface WebhookRequest {
  readonly method: "GET" | "POST" | "PATCH" | "DELETE";
  readonly path: string;
  readonly body?: object;
  /** Formats the API reply's data for printing without `--json`. */
  readonly text: (data: unknown) => string;
}

const usage =
  "Usage: `webhook add URL`, `webhook list`, `webhook move ID URL`, `webhook remove ID`, `webhook resume ID`, `webhook retry ID CHANGE`, `webhook skip ID CHANGE` or `webhook rotate ID [--overlap SECONDS]`.";

function describeEvents({ types, excludeTypes = [], concurrency }: Webhook): string {
  const wanted = types && wantedTypes({ types, excludeTypes });
  const all = `every change${excludeTypes.length > 0 ? ` but ${excludeTypes.join(", ")}` : ""}`;
  return `${wanted === undefined ? all : wanted.join(", ") || "nothing"}${concurrency ? ` (${concurrency} at a time)` : ""}`;
}

function formatAddedWebhook(data: unknown): string {
  const { id, url, secret } = data as Webhook;
  return `webhook ${id} gets ${describeEvents(data as Webhook)} from now on: ${url}\nsecret (not shown again): ${secret}\n`;
}

function formatRotatedSecret(data: unknown): string {
  const { id, secret, overlapEndsAt } = data as Webhook;
  return `webhook ${id} has a new secret; the previous one also signs until ${overlapEndsAt}\nsecret (not shown again): ${secret}\n`;
}

const whenContinuing = ({ id, status }: Webhook): string =>
  status === "failed" ? `after \`webhook resume ${id}\`` : "now";

function formatMovedWebhook(data: unknown): string {
  const { id, url } = data as Webhook;
  return `webhook ${id} continues ${whenContinuing(data as Webhook)}, with the same secret: ${url}\n`;
}

function formatRemovedWebhook(data: unknown): string {
  const { id, delivered, dropped, countIncomplete } = data as Webhook;
  const loss = `undelivered changes: ${dropped}${countIncomplete ? " or more" : ""}; GET /changes?after=${delivered} still lists them\n`;
  return `webhook ${id} is removed\n${dropped || countIncomplete ? loss : ""}`;
}

/** Says how far a webhook is behind, and which of its changes fail. */
function formatProgress(webhook: Webhook): string {
  const { id, behindSeconds, failing = [], pending = 0 } = webhook;
  const lag = behindSeconds === undefined ? "" : `, and is ${behindSeconds} s behind`;
  const lines = failing
    .slice(0, listedFailuresMax)
    .map(({ change, error, since }) => `${change} fails since ${since}: ${error}`);
  if (failing.length > lines.length)
    lines.push(`${failing.length - lines.length} more fail; --json lists all`);
  if (pending > failing.length) lines.push(`further pending changes: ${pending - failing.length}`);
  if (failing.length > 0) lines.push(`run \`webhook retry ${id} CHANGE\` or \`webhook skip ${id} CHANGE\``);
  return `${[`webhook ${id} gets ${describeEvents(webhook)}${lag}`, ...lines].join("\n  ")}\n`;
}

function formatWebhookTable(data: unknown): string {
  const webhooks = data as readonly Webhook[];
  if (webhooks.length === 0) return "no webhooks\n";
  const rows = webhooks.map(({ id, url, status, error }) => [
    String(id),
    status,
    error === undefined ? url : `${url}  (${error})`,
  ]);
  return `${alignColumns([["ID", "STATUS", "URL"], ...rows], [10, 8])}\n\n${webhooks.map(formatProgress).join("")}`;
}

function buildAddRequest(
  url: string,
  { types, "exclude-types": excluded, concurrency }: Flags,
): WebhookRequest {
  const split = (list: string | undefined): readonly string[] | undefined =>
    list?.split(",").map((type) => type.trim());
  const body = { url, types: split(types), excludeTypes: split(excluded), concurrency };
  return { method: "POST", path: "webhooks", body, text: formatAddedWebhook };
}

function buildWebhookRequest(
  [action = "", operand, second]: readonly string[],
  flags: Flags,
): WebhookRequest {
  for (const [flag, own] of Object.entries(actionOfFlag))
    if (action !== own && Reflect.get(flags, flag) !== undefined)
      throw usageFailure(`--${flag} applies only to \`webhook ${own}\`.`);
  if (action === "list" && operand === undefined)
    return { method: "GET", path: "webhooks", text: formatWebhookTable };
  if (operand === undefined || ["move", "retry", "skip"].includes(action) !== (second !== undefined))
    throw usageFailure(usage);
  if (action === "add") return buildAddRequest(operand, flags);
  if (!/^\d+$/.test(operand))
    throw usageFailure("The ID of a webhook must be a number. `webhook list` shows the IDs.", usage);
  const path = `webhooks/${operand}`;
  const post = (body: object, text: WebhookRequest["text"]): WebhookRequest => ({
    method: "POST",
    path: `${path}/${action}`,
    body,
    text,
  });
  switch (action) {
    case "remove":
      return { method: "DELETE", path, text: formatRemovedWebhook };
    case "move":
      return { method: "PATCH", path, body: { url: second }, text: formatMovedWebhook };
    case "rotate":
      return post({ overlapSeconds: flags.overlap }, formatRotatedSecret);
    case "resume":
      return post({}, () => `webhook ${operand} is tried again now\n`);
    case "retry":
      return post(
        { change: second },
        (data) => `${second} is sent again ${whenContinuing(data as Webhook)}\n`,
      );
    case "skip":
      return post(
        { change: second },
        () => `webhook ${operand} skips ${second}; GET /changes still lists it\n`,
      );
    default:
      throw usageFailure(usage);
  }
}

export async function run(flags: Flags, operands: readonly string[]): Promise<ExitCode> {
  const { text, ...request } = buildWebhookRequest(operands, flags);
  const data = await requestJsonAsOperator(flags.data, request);
  process.stdout.write(flags.json ? `${JSON.stringify(data)}\n` : text(data));
  return exitCodes.ok;
}
