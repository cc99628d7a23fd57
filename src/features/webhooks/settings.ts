/** Declares the setting `--allow-private-webhooks`. */
import { toggle } from "../../lib/command-line/flags.ts";
import type { Settings } from "../../lib/command-line/setting.ts";

export const webhookSettings = {
  allowsPrivateWebhooks: {
    flag: "allow-private-webhooks",
    isIgnorable: true,
    ...toggle("let webhooks have addresses of this machine and of private networks"),
  },
} satisfies Settings;
