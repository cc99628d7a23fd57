/** The screen that lists webhooks and the state of their deliveries. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { ActionButton } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import { DialogButton, Field } from "./forms.tsx";
import { type Api, useApiGet, useOffice } from "./office.ts";
import { Badge, Heading, Link, LoadedTable, NewSecretCard } from "./pieces.tsx";

type Webhook = Api["Webhook"];
type WebhookWithSecret = Webhook & { readonly secret: string };

const refreshMs = 5_000;

const networkErrorTexts: Readonly<Record<string, string>> = {
  ECONNREFUSED: "nothing listens at this address",
  ECONNRESET: "the receiver has cut the connection",
  ENOTFOUND: "the address's name is unknown",
};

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
  const { request, done } = useOffice();
  const webhooks = useApiGet<readonly Webhook[]>("webhooks", refreshMs);
  const [made, setMade] = useState<WebhookWithSecret>();
  const getSecret = async (path: string, body: object, message: string): Promise<string> => {
    setMade((await request<WebhookWithSecret>("POST", path, body)).data);
    return message;
  };
  const actions = ({ id, url, status }: Webhook): JSX.Element => {
    const resume = async (): Promise<void> => {
      await request("POST", `webhooks/${id}/resume`, {});
      done("The deliveries are tried again.");
    };
    const remove = async (): Promise<string> => {
      const { dropped, countIncomplete } = (await request<Webhook>("DELETE", `webhooks/${id}`)).data;
      const loss = ` Undelivered changes: ${dropped}${countIncomplete ? " or more" : ""}.`;
      return `The webhook is removed.${dropped || countIncomplete ? loss : ""}`;
    };
    const move = async (body: object): Promise<string> => {
      await request("PATCH", `webhooks/${id}`, body);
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
          run={({ url }) => getSecret("webhooks", { url }, "The webhook is added.")}
        >
          <Field label="Address" name="url" type="url" required hint="It gets every change from now on." />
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
            [
              "Address",
              ({ url, error, failingSince }) => (
                <>
                  {url}
                  {error && (
                    <small class="bad">
                      Last error: {networkErrorTexts[error] ?? error}.
                      {failingSince && ` Failing since ${formatDateTime(failingSince)}.`}
                    </small>
                  )}
                </>
              ),
            ],
            ["Status", ({ status }) => <Badge status={status} />, "plain"],
            ["Actions", actions, "actions"],
          ]}
        />
      </div>
    </div>
  );
}
