/** The routes that manage API keys and the market's kind of access (open, shop or private). */

import { randomFillSync } from "node:crypto";
import { accessState } from "../../../features/access/feature.ts";
import { accessForApi, keyForApi } from "../../../features/access/replies.ts";
import { accessLimitMax, apiKeysMax, scopes } from "../../../features/access/tables.ts";
import { type Position, position } from "../../../lib/units.ts";
import { accessKinds } from "../../../market/definition/definition.ts";
import { featureApi } from "../../http/feature-api.ts";
import { serveLinearizableQuery } from "../../http/reads/read-services.ts";
import type { AccessRule } from "../../http/request/caller.ts";
import type { WriteCounterDefinition } from "../../http/request/metrics.ts";
import { commonErrorKinds, describeValue, malformed } from "../../http/request/problem.ts";
import { type Call, noBody, route, submit } from "../../http/route.ts";
import { flag, integerIn, newText, oneOfWords } from "../../http/schemas/fields.ts";
import { annotate, convert, describe, invalid, list, object, optional } from "../../http/schemas/reader.ts";
import {
  array,
  data,
  integer,
  namedSchema,
  reply,
  string,
  stringEnum,
  timestamp,
} from "../../http/schemas/replies.ts";
import { type PathParameter, parseDigits } from "../../http/schemas/url.ts";
import { keyCacheExpiryMs } from "../../services/access/access-copy.ts";
import { AccessMaintenance } from "../../services/access/access-maintenance.ts";
import { keySecret } from "../../services/access/credentials.ts";
import { quotaHeaders } from "../../services/access/rate-limit.ts";
import { callerRoute } from "./caller-route.ts";

const allowAdmins: AccessRule = { keys: [], strangers: "never" };

const keyFields = {
  id: integer,
  name: string,
  scopes: array(stringEnum(...scopes)),
  status: describe(
    "Only an `active` key is accepted. A key is `suspended` after the market was restored from a backup, until you resume the key.",
    stringEnum("active", "revoked", "suspended"),
  ),
  addedAt: timestamp,
};
const keyReply = namedSchema("Key", reply(keyFields));

const accessLimitField = (description: string) =>
  describe(`${description} The value 0 means no limit.`, integerIn(0, accessLimitMax));

const accessFields = {
  kind: oneOfWords(...accessKinds),
  requestsPerBuyer: accessLimitField("Requests per second that a front-end accepts from one buyer."),
  requestsPerAddress: accessLimitField(
    "Requests per second that a front-end accepts from all strangers at one address.",
  ),
  unitsPerBuyer: accessLimitField("Units that a buyer can hold at once."),
  secondsPerItem: accessLimitField("How long a buyer may hold an item, summed over successive holds."),
};
const hideSalesFigures = describe(
  "If true, strangers and buyers are not told how much was sold (docs/build/access.md).",
  flag,
);
const accessReply = namedSchema("Access", reply(accessFields, { hideSalesFigures }));

const accessChangeSchema = namedSchema(
  "AccessChange",
  object("the access", {
    kind: optional(accessFields.kind),
    requestsPerBuyer: optional(accessFields.requestsPerBuyer),
    requestsPerAddress: optional(accessFields.requestsPerAddress),
    unitsPerBuyer: optional(accessFields.unitsPerBuyer),
    secondsPerItem: optional(accessFields.secondsPerItem),
    hideSalesFigures: optional(hideSalesFigures),
  }),
);

const keyName = convert(annotate(newText, { examples: ["web"] }), (name) =>
  ["BAZAAR_TOKEN", "local"].includes(name)
    ? invalid("is reserved, because the change feed uses it to identify the operator; choose another name")
    : name,
);
const newKeySchema = namedSchema(
  "NewKey",
  object("a key", { name: keyName, scopes: list("scopes", oneOfWords(...scopes), scopes.length) }),
);

const keyIdParameter: PathParameter<Position> = {
  schema: string,
  read(given) {
    const id = parseDigits(given);
    return id === undefined
      ? malformed(`a key's id must be an integer; got ${describeValue(given)}`)
      : { value: position(id) };
  },
};

const accessChangeCounter: WriteCounterDefinition = {
  name: "bazaar_access_changes_total",
  help: "Answered requests to change API keys or the market's access settings, by outcome.",
};

const keyChangeOptions = (status: "revoked" | "active", summary: string) =>
  ({
    summary,
    allow: allowAdmins,
    parameter: keyIdParameter,
    body: noBody,
    reply: data(keyReply),
    changes: { commands: ["change-key"], counter: accessChangeCounter },
    handle: (call: Call<Position>) =>
      submit(call, { kind: "change-key", key: call.parameter, status }, { delayMs: keyCacheExpiryMs }),
  }) as const;

const adminReadOptions = { allow: allowAdmins, query: {} } as const;

export const api = featureApi({
  start: (context) => new AccessMaintenance(context),
  routes: [
    route("GET /access", {
      ...adminReadOptions,
      summary:
        "Get the market's kind of access (`open`, `shop` or `private`), and its limits for buyers and for callers without a key.",
      reply: data(accessReply),
      handle: ({ context, http }) =>
        serveLinearizableQuery(context, http, { kind: "access" }, accessState, (rows) =>
          rows.map(({ access }) => JSON.stringify(accessForApi(access))).join(),
        ),
    }),
    route("PATCH /access", {
      summary:
        "Change the market's kind of access (`open`, `shop` or `private`), or its limits for callers. The reply takes a second, so that every front-end can learn of the change.",
      allow: allowAdmins,
      body: accessChangeSchema,
      reply: data(accessReply),
      changes: { commands: ["set-access"], counter: accessChangeCounter },
      handle: (call) =>
        submit(call, { kind: "set-access", changes: call.body }, { delayMs: keyCacheExpiryMs }),
    }),
    route("GET /keys", {
      ...adminReadOptions,
      summary: "List the keys, without their secrets.",
      reply: data(array(keyReply)),
      handle: ({ context, http }) =>
        serveLinearizableQuery(context, http, { kind: "access" }, accessState, ([state]) =>
          JSON.stringify(state?.keys.map((key) => keyForApi(key)) ?? []),
        ),
    }),
    route("POST /keys", {
      summary:
        "Add a key. Only this reply contains its secret, which your server sends as `Authorization: Bearer SECRET`, or uses to sign buyers' tokens.",
      allow: allowAdmins,
      body: newKeySchema,
      reply: data(reply({ ...keyFields, secret: describe("The API key to send with requests.", string) })),
      changes: { commands: ["add-key"], counter: accessChangeCounter },
      handle(call) {
        const [a = 0, b = 0, c = 0, d = 0] = randomFillSync(new Uint32Array(4));
        const given = scopes.filter((scope) => call.body.scopes.includes(scope));
        submit(call, { kind: "add-key", name: call.body.name, scopes: given, nonce: [a, b, c, d] });
      },
    }),
    route(
      "DELETE /keys/:id",
      keyChangeOptions(
        "revoked",
        "Revoke a key, and the tokens that it has signed. The reply takes a second; after it, no front-end accepts them.",
      ),
    ),
    route(
      "POST /keys/:id/resume",
      keyChangeOptions(
        "active",
        "Reactivate a suspended key. Restoring a backup suspends the keys, because they may have been revoked since the backup.",
      ),
    ),
    callerRoute,
  ],
  replies: {
    "key-added": { show: ({ key }, { idempotencyKeys }) => keyForApi(key, keySecret(idempotencyKeys, key)) },
    "key-changed": { show: ({ key }) => keyForApi(key) },
    access: { show: ({ access }) => accessForApi(access) },
  },
  refusals: {
    unauthorized: {
      ...commonErrorKinds.unauthorized,
      message:
        "While this request was under way, its API key was revoked, or the market began to require API keys. Nothing happened.",
    },
    "key-not-found": {
      status: 404,
      meaning: "There is no such key.",
      message: "There is no API key with this id. `GET /keys` and `bazaar key list` show them.",
    },
    "key-revoked": {
      status: 409,
      meaning: "You tried to reactivate an API key that was revoked. Add a new key instead.",
      isFinal: true,
      message: "This API key was revoked, and cannot be resumed. Add a new one.",
    },
    "too-many-keys": {
      status: 409,
      meaning: "A market has at most 200 keys.",
      message: `The market has ${apiKeysMax} API keys, which is the maximum. Revoke one first.`,
    },
    "buyer-limit": {
      status: 429,
      meaning:
        "The buyer has reached the market's limit on how many units one buyer may hold, or on how long one buyer may hold an item.",
      facts: { limit: stringEnum("units", "seconds", "items"), allowed: integer, available: integer },
      message: ({ limit, allowed, available, ticks }) =>
        ({
          units:
            available === allowed
              ? `A buyer can hold at most ${allowed} units at once. Ask for fewer.`
              : `A buyer can hold ${allowed} units at once, and this buyer can add only ${available} more. Ask for fewer, or release a hold.`,
          seconds: `This buyer has already kept this item on hold for the maximum of ${allowed} seconds. Try again in ${ticks} seconds.`,
          items: `A buyer can hold ${allowed} different items within a period, and this buyer can add only ${available} more. Try again in ${ticks} seconds.`,
        })[limit],
      headers: ({ limit, allowed, available, ticks: seconds }) =>
        quotaHeaders({ policy: `held-${limit}`, allowed, available, seconds }),
    },
  },
  changes: {
    "key-added": { key: keyReply },
    "key-changed": { key: keyReply },
    "access-changed": { access: accessReply },
  },
  metrics: {
    bazaar_access: {
      type: "gauge",
      labels: ["kind"],
      help: "1 for the access setting (open, shop or private) that the front-end enforces, 0 for the others.",
    },
    bazaar_access_refusals_total: {
      type: "counter",
      labels: ["reason"],
      help: "Requests that were refused for wrong credentials, for exceeding a rate limit, or because the front-end could not check their key. If the key could not be checked, the label `reason` is `unknown`.",
    },
  },
});
