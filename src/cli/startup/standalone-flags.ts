/** What `--standalone` implies for the other flags of `up`. */
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

const impliedFlags = { orders: "1", frontends: 1, catalogs: 0 } as const;

/**
 * With `--standalone`, sets the process counts to one replica, one front-end and no catalog. Throws `CommandFailure` if
 * a flag explicitly asks for something else.
 */
export function applyStandaloneFlags<Flags extends FlagsOf<"up">>(
  flags: Flags,
  settings: readonly EffectiveSetting[],
): { readonly flags: Flags; readonly settings: readonly EffectiveSetting[] } {
  if (!flags.standalone) return { flags, settings };
  const refuse = (flag: string): never => {
    throw usageFailure(
      `--${flag} conflicts with --standalone, which always runs one front-end, one order replica with the embedded log, and no catalogs.`,
      "Leave one of the two flags out.",
    );
  };
  if (flags.join !== undefined) refuse("join");
  if (flags.log.engine !== "embedded") refuse("log");
  return {
    flags: { ...flags, ...impliedFlags },
    settings: settings.map((setting) => {
      const value: EffectiveSetting["value"] | undefined = Reflect.get(impliedFlags, setting.name);
      if (value === undefined || `${value}` === `${setting.value}`) return setting;
      return setting.source === "default" ? { ...setting, value } : refuse(setting.name);
    }),
  };
}
