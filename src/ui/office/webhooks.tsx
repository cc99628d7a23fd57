/** The screen that lists webhooks and the state of their deliveries. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { concurrencyMax } from "../../features/webhooks/limits.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { ActionButton } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field } from "./forms.tsx";
import { type Api, useApiGet, useOffice } from "./office.ts";
import { Badge, DataTable, Heading, Link, LoadedTable, NewSecretCard } from "./pieces.tsx";

type Webhook = Api["Webhook"];
type WebhookWithSecret = Webhook & { readonly secret: string };

const refreshMs = 5_000;
const listedFailuresMax = 20;

const networkErrorTexts: Readonly<Record<string, string>> = {
  ECONNREFUSED: "nothing listens at this address",
  ECONNRESET: "the receiver has cut the connection",
  ENOTFOUND: "the address's name is unknown",
};

const webhookFromForm = ({ url, types, concurrency }: FormValues): object => ({
  url,
  ...(types && { types: types.match(/[^\s,]+/g) ?? [] }),
  ...(concurrency && { concurrency: Number(concurrency) }),
});

function describeOptions({ types, excludeTypes, concurrency }: Webhook): string {
  const events = `${types?.join(", ") ?? "All events"}${excludeTypes ? `, except ${excludeTypes.join(", ")}` : ""}`;
  return `${events} · ${concurrency ? `${concurrency} at a time` : "in strict order"}`;
}

function describeLag({ behindSeconds, failing }: Webhook): string {
  if (behindSeconds === undefined) return "";
  if (behindSeconds >= 120) return `${formatInteger(Math.round(behindSeconds / 60))} min behind`;
  if (behindSeconds > 0) return `${behindSeconds} s behind`;
  return failing ? "otherwise up to date" : "up to date";
}

function WebhookSummary(webhook: Webhook): JSX.Element {
  const { url, status, error, failingSince } = webhook;
  return (
    <>
      {url}
      <small>{describeOptions(webhook)}</small>
      {error && (
        <small class="bad">
          Last error: {networkErrorTexts[error] ?? error}.
          {failingSince && ` Failing since ${formatDateTime(failingSince)}.`}
        </small>
      )}
      <small>
        <Badge status={status} /> {describeLag(webhook)}
      </small>
    </>
  );
}

function FailingChanges({ webhook }: { readonly webhook: Webhook }): JSX.Element {
  const { request, done } = useOffice();
  const { id, url, failing = [], pending = 0 } = webhook;
  const actions = ({ change }: Api["FailingChange"]): JSX.Element => {
    const retry = async (): Promise<void> => {
      const { status } = (await request<Webhook>("POST", `webhooks/${id}/retry`, { change })).data;
      done(`The change is sent again${status === "failed" ? " after you choose “Try now”" : ""}.`);
    };
    const skip = async (): Promise<string> => {
      await request("POST", `webhooks/${id}/skip`, { change });
      return "The change is skipped.";
    };
    return (
      <div class="row">
        <ActionButton label="Retry" run={retry} />
        <DialogButton label="Skip" submit="Skip it" kind="danger" run={skip}>
          <p>
            {change} is never sent to {url} again. The changes that wait behind it are sent.
          </p>
        </DialogButton>
      </div>
    );
  };
  return (
    <div class="card">
      <h2>Failing changes</h2>
      <p>
        {url} has not accepted {plural(failing.length, "change")}.
        {pending > failing.length && ` Waiting behind them, or in flight: ${pending - failing.length}.`}
        {failing.length > listedFailuresMax && ` These are the oldest ${listedFailuresMax}.`}
      </p>
      <DataTable<Api["FailingChange"]>
        label={`Failing changes of webhook ${id}`}
        rows={failing.slice(0, listedFailuresMax)}
        keyOf={({ change }) => change}
        empty="No change fails."
        columns={[
          [
            "Change",
            ({ change, error, since }) => (
              <>
                {change}
                <small class="bad">
                  Since {formatDateTime(since)}: {networkErrorTexts[error] ?? error}
                </small>
              </>
            ),
          ],
          ["Actions", actions, "actions"],
        ]}
      />
    </div>
  );
}

export function WebhookWarning(): JSX.Element | null {
  const stuck =
    useApiGet<readonly Webhook[]>("webhooks", refreshMs).data?.filter(({ status }) => status !== "active") ??
    [];
  return stuck.length === 0 ? null : (
    <p class="card failure" role="alert">
      Changes are not reaching {stuck.map(({ url }) => url).join(", ")}.{" "}
      <Link to="/webhooks">View webhooks</Link>
    </p>
  );
}

export function WebhooksScreen(): JSX.Element {
  const { request, edit, done } = useOffice();
  const webhooks = useApiGet<readonly Webhook[]>("webhooks", refreshMs);
  const [made, setMade] = useState<WebhookWithSecret>();
  const getSecret = async (path: string, body: object, message: string): Promise<string> => {
    setMade((await request<WebhookWithSecret>("POST", path, body)).data);
    return message;
  };
  const actions = (shown: Webhook): JSX.Element => {
    const { id, url, status } = shown;
    const resume = async (): Promise<void> => {
      await request("POST", `webhooks/${id}/resume`, {});
      done("The deliveries are tried again.");
    };
    const remove = async (): Promise<string> => {
      const { dropped, countIncomplete } = (await request<Webhook>("DELETE", `webhooks/${id}`)).data;
      const loss = ` Undelivered changes: ${dropped}${countIncomplete ? " or more" : ""}.`;
      return `The webhook is removed.${dropped || countIncomplete ? loss : ""}`;
    };
    const move = async (_: FormValues, edited: FormValues): Promise<string> => {
      const read = async () =>
        (await request<readonly Webhook[]>("GET", "webhooks")).data.find((each) => each.id === id);
      await edit(`webhooks/${id}`, shown, edited, read);
      return "The address is changed.";
    };
    return (
      <div class="row">
        {status !== "active" && <ActionButton label="Try now" run={resume} />}
        <DialogButton label="Change address" submit="Change it" run={move}>
          <Field label="Address" name="url" type="url" value={url} required />
          <p>It gets the undelivered changes too. The secret stays the same.</p>
        </DialogButton>
        <DialogButton
          label="New secret"
          submit="Make it"
          run={() => getSecret(`webhooks/${id}/rotate`, {}, "The webhook has a new secret.")}
        >
          <p>The present secret signs too for another day. Give the new one to {url} before then.</p>
        </DialogButton>
        <DialogButton label="Remove" kind="danger" run={remove}>
          <p>Nothing more is sent to {url}, not even the undelivered changes.</p>
          <p>If the receiver has moved, change the address instead.</p>
        </DialogButton>
      </div>
    );
  };
  return (
    <div class="stack">
      <Heading title="Webhooks">
        <DialogButton
          label="Add a webhook"
          submit="Add it"
          kind="primary"
          run={(values) => getSecret("webhooks", webhookFromForm(values), "The webhook is added.")}
        >
          <Field label="Address" name="url" type="url" required hint="It gets the changes from now on." />
          <Field
            label="Event types"
            name="types"
            hint="Such as order.placed, order.cancelled. Leave it empty for all. Erasures are always sent."
          />
          <Field
            label="Concurrency"
            name="concurrency"
            type="number"
            min={1}
            max={concurrencyMax}
            hint="Requests at a time, such as 64 for a sale. Leave it empty for strict order, in which a refused change stops all later ones."
          />
        </DialogButton>
      </Heading>
      {made && <NewSecretCard title={`The secret that signs for ${made.url}`} secret={made.secret} />}
      <div class="card">
        <LoadedTable<Webhook>
          label="Webhooks"
          loaded={webhooks}
          keyOf={({ id }) => id}
          empty="There is no webhook yet. A webhook tells a program of yours about every order and change."
          columns={[
            ["Webhook", (webhook) => <WebhookSummary {...webhook} />],
            ["Actions", actions, "actions"],
          ]}
        />
      </div>
      {webhooks.data?.map(
        (webhook) => webhook.failing && <FailingChanges key={webhook.id} webhook={webhook} />,
      )}
    </div>
  );
}
