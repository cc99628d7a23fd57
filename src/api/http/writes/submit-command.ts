/** Submits commands that a front-end issues on its own behalf, and not for a client's request. */
import type { Command, Reply } from "../../../app/schema.ts";
import { tryReadReply } from "../reads/decoding.ts";
import type { ChangeContext } from "./change-context.ts";
import { encodeCommand } from "./change-result.ts";

/** Submits the command, and resolves to the market's reply, or to `undefined` if none came in time. */
export function submitCommand(context: ChangeContext, command: Command): Promise<Reply | undefined> {
  return new Promise((resolve) => {
    context.replicas.submit(context.now(), encodeCommand(command), ({ outcome }) =>
      resolve(outcome.kind === "reply" ? tryReadReply(outcome.reply) : undefined),
    );
  });
}
