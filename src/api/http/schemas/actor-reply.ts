/** The schemas that say who made a change, and how its money moved. */
import { movementMethods } from "../../../market/tables/book-change.ts";
import { describe } from "./reader.ts";
import { integer, namedSchema, reply, string, stringEnum } from "./replies.ts";

export const actorReply = namedSchema(
  "Actor",
  reply(
    {
      key: describe(
        "The name of the API key that made the change. It is `BAZAAR_TOKEN` if the market's token was used, and `local` for a `bazaar` command.",
        string,
      ),
    },
    { keyId: integer, buyer: string },
  ),
);

export const movementReply = namedSchema(
  "MovementDetails",
  reply({ method: stringEnum(...movementMethods) }, { reference: string }),
);
