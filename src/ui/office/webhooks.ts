/** The addresses that get every change, and how their deliveries go. */
import { h, type JSX } from "preact";
import { useState } from "preact/hooks";
import { ActionButton } from "../shared/parts.ts";
import { when } from "./days.ts";
import { DialogButton, Field } from "./forms.ts";
import { type Api, useOffice, useRead } from "./office.ts";
import { badge, card, heading, List, Secret, screen, shown } from "./pieces.ts";

type Webhook = Api["Webhook"];
type WithSecret = Webhook & { readonly secret: string };

const refreshMs = 5_000;

const networkErrors: Readonly<Record<string, string>> = {
  ECONNREFUSED: "nothing listens at this address",
  ECONNRESET: "the receiver has cut the connection",
  ENOTFOUND: "the address's name is unknown",
};

export function Webhooks(): JSX.Element {
  const { request, done } = useOffice();
  const webhooks = useRead<readonly Webhook[]>("webhooks", refreshMs);
  const [made, setMade] = useState<WithSecret>();
  const getSecret = async (path: string, body: object, message: string): Promise<string> => {
    setMade((await request<WithSecret>("POST", path, body)).data);
    return message;
  };
  const actions = ({ id, url, status }: Webhook): JSX.Element => {
    const resume = async (): Promise<void> => {
      await request("POST", `webhooks/${id}/resume`, {});
      done("The deliveries are tried again.");
    };
    const remove = async (): Promise<string> => {
      await request("DELETE", `webhooks/${id}`);
      return "The webhook is removed.";
    };
    return h(
      "div",
      { class: "row" },
      status !== "active" && h(ActionButton, { label: "Try now", run: resume }),
      h(
        DialogButton,
        {
          label: "New secret",
          submit: "Make it",
          run: () => getSecret(`webhooks/${id}/rotate`, {}, "The webhook has a new secret."),
        },
        h("p", null, `The present secret signs too for another day. Give the new one to ${url} before then.`),
      ),
      h(
        DialogButton,
        { label: "Remove", kind: "danger", run: remove },
        h("p", null, `Nothing more is sent to ${url}.`),
      ),
    );
  };
  return screen(
    heading(
      "Webhooks",
      h(
        DialogButton,
        {
          label: "Add a webhook",
          submit: "Add it",
          kind: "primary",
          run: ({ url }) => getSecret("webhooks", { url }, "The webhook is added."),
        },
        h(Field, {
          label: "Address",
          name: "url",
          type: "url",
          required: true,
          hint: "It gets every change from now on.",
        }),
      ),
    ),
    made && h(Secret, { title: `The secret that signs for ${made.url}`, secret: made.secret }),
    card(
      shown(webhooks, (rows) =>
        h(List<Webhook>, {
          label: "Webhooks",
          rows,
          keyOf: ({ id }) => id,
          empty: "There is no webhook yet. A webhook tells a program of yours about every order and change.",
          columns: [
            [
              "Address",
              ({ url, error, failingSince }) => [
                url,
                error &&
                  h(
                    "small",
                    { class: "bad" },
                    `Last error: ${networkErrors[error] ?? error}.`,
                    failingSince && ` Failing since ${when(failingSince)}.`,
                  ),
              ],
            ],
            ["Status", ({ status }) => badge(status), "plain"],
            ["Actions", actions, "actions"],
          ],
        }),
      ),
    ),
  );
}
