/** The schemas of sales and their queues in URL paths, request bodies and replies. */

import { admissionPacingModes, saleLimits } from "../../../features/waiting-room/tables.ts";
import { flag, integerIn, newName, oneOfWords, text, time } from "../../http/schemas/fields.ts";
import {
  annotate,
  convert,
  describe,
  invalid,
  list,
  object,
  optional,
  optionalOrNull,
  readValue,
} from "../../http/schemas/reader.ts";
import {
  array,
  decimal,
  integer,
  namedSchema,
  reply,
  string,
  stringEnum,
  timestamp,
} from "../../http/schemas/replies.ts";
import type { PathParameter } from "../../http/schemas/url.ts";
import { ticketField } from "../../services/waiting-room/ticket.ts";

const admissionSecondsByDefault = 120;

export const salePathParameter: PathParameter<string> = {
  schema: string,
  read: (given) => readValue(text, given, "the sale's name"),
};

const admissionPacingField = optional(
  describe(
    "How many buyers a sale of several items admits at once. With `total`, the default, it admits as many as the items' combined stock can serve. With `scarcest`, it admits only as many as could each buy `unitsPerBuyer` units of the item that is closest to selling out. One scarce item then slows the whole queue.",
    oneOfWords(...admissionPacingModes),
  ),
);

const saleFields = object("a sale", {
  name: newName,
  items: optional(list("items", text, saleLimits.items)),
  products: optional(
    describe(
      "The products in the sale. All their variants belong to the sale, even those that you add later.",
      list("products", text, saleLimits.products),
    ),
  ),
  opensAt: optional(
    describe(
      "When the sale opens; by default now. It may lie at most ten minutes in the past. Buyers who join the queue earlier get random places.",
      time,
    ),
  ),
  presale: optional(describe("Whether your server may admit chosen customers without queueing.", flag)),
  unitsPerBuyer: optional(
    describe(
      "How many units an admitted buyer may order or hold. A buyer is admitted only when that many are available for them.",
      integerIn(1, saleLimits.unitsPerBuyerMax),
    ),
  ),
  pacing: admissionPacingField,
  admissionSeconds: optional(
    describe(
      `How long an admitted buyer has to order or to make a hold; by default ${admissionSecondsByDefault}.`,
      integerIn(saleLimits.admissionSecondsMin, saleLimits.admissionSecondsMax),
    ),
  ),
});

export const newSaleBody = annotate(
  convert(saleFields, ({ presale, ...body }) =>
    (body.items ?? body.products) === undefined
      ? invalid("the sale has nothing to sell; give items or products")
      : {
          items: [],
          products: [],
          admissionSeconds: admissionSecondsByDefault,
          ...body,
          ...(presale && { presale }),
        },
  ),
  {
    title: "NewSale",
    not: { properties: { items: false, products: false } },
    examples: [{ name: "drop", items: ["Rare"], opensAt: "2030-01-01T12:00:00Z", presale: true }],
  },
);

export const saleChangeBody = annotate(
  convert(
    object("a change of a sale", {
      opensAt: optional(describe("When the sale opens. A time in the past opens it now.", time)),
      pacing: admissionPacingField,
    }),
    (body) => {
      if (body.opensAt !== undefined && body.pacing === undefined)
        return { kind: "reschedule-sale", opensAt: body.opensAt } as const;
      if (body.pacing !== undefined && body.opensAt === undefined)
        return { kind: "pace-sale", pacing: body.pacing } as const;
      return invalid("a change of a sale must have exactly one of the fields opensAt and pacing");
    },
  ),
  {
    title: "SaleChange",
    minProperties: 1,
    maxProperties: 1,
    examples: [{ opensAt: "2030-01-02T12:00:00Z" }],
  },
);

export const newAdmissionBody = annotate(object("an admission", { customer: text }), {
  title: "NewAdmission",
  examples: [{ customer: "c-1093" }],
});

export const admissionReply = namedSchema(
  "Admission",
  reply({
    ticket: describe(
      "The proof that the customer is admitted to the sale. Send it with the customer's order or hold.",
      string,
    ),
    expiresIn: describe("Seconds for which the admission lasts, from when it was issued.", integer),
  }),
);

export const queuePollBody = annotate(
  object("a visit to a queue", {
    ...ticketField,
    customer: optionalOrNull(
      describe(
        "The customer who queues. Required unless the request has a buyer's token or a `ticket`.",
        text,
      ),
    ),
  }),
  { title: "QueueVisit", examples: [{ customer: "c-1093" }] },
);

const saleStatus = stringEnum("scheduled", "open", "paused", "ended");
const saleStockFields = {
  available: describe("Units that can be bought now.", integer),
  held: describe(
    "Units that holds reserve. They go back on sale if those holds expire or are released.",
    integer,
  ),
};

export const saleReply = namedSchema(
  "Sale",
  reply(
    {
      ...{ name: string, status: saleStatus, items: array(string), products: array(string) },
      ...{ opensAt: timestamp, admissionSeconds: integer },
      seedHash: describe(
        "The SHA-256 hash of the text in `seed`. Once the seed of the queue's lottery is revealed, anybody can use this hash to check that it was fixed in advance.",
        string,
      ),
    },
    {
      admitted: describe(
        "How many buyers were let in. Absent only if sales figures are hidden from the caller.",
        integer,
      ),
      buyers: describe(
        "How many admitted buyers have ordered or made a hold. Absent if sales figures are hidden from the caller.",
        integer,
      ),
      seed: describe(
        "The random value from which the buyers' places in the queue are drawn. It is revealed two seconds after the sale opens.",
        string,
      ),
      ...saleStockFields,
      unitsPerBuyer: describe(
        "How many units an admitted buyer may order or hold, if that is limited.",
        integer,
      ),
      pacing: describe(
        "Whether the sale admits as many buyers as its items' combined stock can serve (`total`), or only as many as its scarcest item can serve (`scarcest`). If the field is absent, the pacing is `total`.",
        stringEnum(...admissionPacingModes),
      ),
      issued: describe(
        "How many admissions your server has issued to let chosen customers skip the queue. Only a sale that was created with `presale: true` has this field.",
        integer,
      ),
      waiting: describe("An estimate of the buyers in the queue.", integer),
      admitsIn: describe(
        "The number of seconds until the sale begins to admit buyers. If the queue is very long, admissions can be delayed after the sale opens or the market is restored (docs/build/waiting-room.md#exact-rules).",
        integer,
      ),
    },
  ),
);

export const queuePlaceReply = namedSchema(
  "Place",
  reply(
    {
      ticket: describe(
        "The buyer's ticket. Send it each time that you poll the queue, and with the order or hold.",
        string,
      ),
      status: describe(
        "The buyer's state in the queue. `missed` means that the buyer missed their turn, and is now last.",
        stringEnum("waiting", "admitted", "missed", "sold-out"),
      ),
      retryIn: describe(
        "How many seconds to wait before polling the queue again, which can be several minutes in a long queue. A buyer who stops polling is treated as having left.",
        decimal,
      ),
      sale: saleStatus,
      ...saleStockFields,
    },
    {
      opensIn: describe("Seconds until the opening.", decimal),
      rank: describe(
        "The buyer's rank in the queue, which depends on when they joined. A lottery decides among those who joined before the opening, or in the same second. Buyers with lower ranks are admitted first.",
        integer,
      ),
      place: describe(
        "The buyer's estimated place in the queue, where 1 is the next to be admitted.",
        integer,
      ),
      expiresIn: describe("Seconds for which the admission lasts.", integer),
    },
  ),
);
