/**
 * Settings that no longer exist. A command line or a settings file may still name one with any value, which is ignored.
 * The help, `config` and the manual do not list them.
 */
export const withdrawnSettings: readonly string[] = ["import-similar", "import-locations", "import-surplus"];
