/** The screen that manages API keys, and sets what callers without an API key may do. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { present } from "../../lib/assert.ts";
import { ActionButton, Section } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field } from "./forms.tsx";
import { type Api, type Scope, useApiGet, useOffice } from "./office.ts";
import { Badge, DataTable, Heading, NewSecretCard, WhenLoaded } from "./pieces.tsx";

type ApiKey = Api["Key"];

const scopeDescriptions: Readonly<Record<Scope, string>> = {
  read: "see orders, holds and figures",
  checkout: "order, return, cancel and release",
  stock: "change items, import, run sales",
  fulfill: "pack and ship, without seeing amounts",
  admin: "everything, also keys and webhooks",
};

const accessKindDescriptions: Readonly<Record<Api["Access"]["kind"], string>> = {
  open: "Open: anybody can order, without paying",
  shop: "Shop: anybody can see items, but only your shop can order",
  private: "Private: strangers see nothing",
};

function AccessSettings(): JSX.Element {
  const { edit } = useOffice();
  const access = useApiGet<Api["Access"]>("access");
  const run = async (_: FormValues, { figures, ...edited }: FormValues): Promise<string> => {
    const { kind } = await edit("access", present(access.data, "the access"), {
      ...edited,
      ...(figures !== undefined && { hideSalesFigures: figures !== "" }),
    });
    const shown = figures && kind !== "open" ? "hidden" : "visible";
    return `The access is now ${kind}.${figures === undefined ? "" : ` Sales figures are ${shown}.`}`;
  };
  const choice = (
    <Field
      label="Kind of access"
      name="kind"
      value={access.data?.kind}
      options={Object.entries(accessKindDescriptions)}
    />
  );
  return (
    <Section
      title="Without a key"
      aside={
        access.data && (
          <DialogButton label="Change" title="Change the access" run={run}>
            {choice}
            <Field
              label="Hide sales figures from strangers and buyers"
              name="figures"
              type="checkbox"
              value={access.data.hideSalesFigures ? "on" : ""}
            />
          </DialogButton>
        )
      }
    >
      <WhenLoaded loaded={access}>
        {({ kind, hideSalesFigures }) => (
          <p class={kind === "open" ? "odd" : ""}>
            {accessKindDescriptions[kind]}.{hideSalesFigures && " Sales figures are hidden."}
          </p>
        )}
      </WhenLoaded>
    </Section>
  );
}

function RevokeKeyDialog({ of, label }: { readonly of: ApiKey; readonly label: string }): JSX.Element {
  const { request, caller } = useOffice();
  const run = async (): Promise<string> => {
    await request("DELETE", `keys/${of.id}`);
    return `The key ${of.name} (no. ${of.id}) is revoked.`;
  };
  return (
    <DialogButton
      label={label}
      title={`Revoke ${of.name} (no. ${of.id})`}
      submit="Revoke"
      kind="danger"
      run={run}
    >
      <p>
        Whoever uses it is locked out at once, and so are the buyers whom it has signed in. This cannot be
        undone.
      </p>
      {of.id === caller.keyId && <p class="failure">You are signed in with this key.</p>}
    </DialogButton>
  );
}

export function ApiKeysScreen(): JSX.Element {
  const { request, done, caller } = useOffice();
  const keys = useApiGet<readonly ApiKey[]>("keys");
  const [made, setMade] = useState<
    ApiKey & { readonly secret: string; readonly replaces: number | undefined }
  >();
  const add = async (body: Api["NewKey"], replaces?: number): Promise<string> => {
    const { data } = await request<ApiKey & { secret: string }>("POST", "keys", body);
    setMade({ ...data, replaces });
    scrollTo(0, 0);
    return `The key ${data.name} (no. ${data.id}) is added.`;
  };
  const addChosen = async ({ name = "", ...values }: FormValues): Promise<string> => {
    const chosen = (Object.keys(scopeDescriptions) as Scope[]).filter((scope) => values[scope]);
    if (chosen.length === 0) throw new Error("The key has no permissions. Select at least one.");
    return await add({ name, scopes: chosen });
  };
  const resume = async ({ id, name }: ApiKey): Promise<void> => {
    await request("POST", `keys/${id}/resume`, {});
    done(`The key ${name} (no. ${id}) works again.`);
  };
  const actions = (key: ApiKey): JSX.Element | false =>
    key.status !== "revoked" && (
      <div class="row">
        {key.status === "suspended" && <ActionButton label="Resume" run={() => resume(key)} />}
        <DialogButton
          label="Rotate"
          title={`Rotate ${key.name} (no. ${key.id})`}
          submit="Make the new key"
          run={() => add({ name: key.name, scopes: key.scopes }, key.id)}
        >
          <p>
            You get a new key with the same name and rights. The old one works until you revoke it, so nothing
            is interrupted.
          </p>
        </DialogButton>
        <RevokeKeyDialog of={key} label="Revoke" />
      </div>
    );
  const keyCell = ({ name, id, status }: ApiKey): JSX.Element => (
    <>
      {name} (no. {id}) <Badge status={status} />
      {id === caller.keyId && <small>yours</small>}
    </>
  );
  const old = keys.data?.find(({ id, status }) => id === made?.replaces && status !== "revoked");
  return (
    <div class="stack">
      <Heading title="Keys">
        <DialogButton label="Add a key" submit="Add it" kind="primary" run={addChosen}>
          <Field label="Name" name="name" required hint="The person or program. The history shows it." />
          {Object.entries(scopeDescriptions).map(([name, text]) => (
            <Field key={name} name={name} type="checkbox" label={`${name}: ${text}`} />
          ))}
        </DialogButton>
      </Heading>
      {made && (
        <NewSecretCard title={`The secret of ${made.name} (no. ${made.id})`} secret={made.secret}>
          {old && (
            <div class="remedy">
              When the new key is in use:
              <RevokeKeyDialog of={old} label="Revoke the old key" />
            </div>
          )}
        </NewSecretCard>
      )}
      <div class="card">
        <WhenLoaded loaded={keys}>
          {(all) => (
            <DataTable<ApiKey>
              label="Keys"
              rows={all.toSorted((a, b) => Number(a.status === "revoked") - Number(b.status === "revoked"))}
              keyOf={({ id }) => id}
              empty="There are no keys yet. Give each person and each program one of their own."
              columns={[
                ["Key", keyCell],
                ["Permissions", (key) => key.scopes.map((scope) => <div key={scope}>{scope}</div>), "plain"],
                ["Added", ({ addedAt }) => formatDateTime(addedAt), "extra"],
                ["Actions", actions, "actions"],
              ]}
            />
          )}
        </WhenLoaded>
      </div>
      <AccessSettings />
    </div>
  );
}
