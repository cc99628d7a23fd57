/** Refuses the subcommands whose work or advice would be wrong for a market with `--log course`. */
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { readCourseClusterFile } from "../../processes/supervisor/data-directory/data-directory.ts";
import { courseServers } from "../../protocol/course.ts";

const limitedSubcommands =
  "recover repair drain check export import receive count lesson key access webhook sale forget-customer".split(
    " ",
  );

/** Throws `CommandFailure` if the subcommand needs something that the market's published protocol lacks. */
export function requireCourseSupportsSubcommand(subcommand: string, flags: Record<string, unknown>): void {
  if (!limitedSubcommands.includes(subcommand)) return;
  const file = readCourseClusterFile(String(flags.data));
  if (file === undefined) return;
  const advice =
    "Its orders and stock are text files, in the folders order-N and catalog-N of the data directory.";
  if (subcommand !== "check" || flags.deep === true)
    throw usageFailure(
      `A market with a published protocol (--protocol) does not support \`${subcommand}${flags.deep ? " --deep" : ""}\`.`,
      advice,
    );
  if (!courseServers(file.protocol).hasLeader)
    throw usageFailure(
      "`check` compares order replicas, but in this protocol each order server keeps only its own orders.",
      advice,
    );
}
