/** The schema that says who made a change. */
import { describe } from "./reader.ts";
import { integer, namedSchema, reply, string } from "./replies.ts";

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
