# pnpm does not read `allowScripts` in package.json.
allowBuilds:
  "@swc/core": false
  better-sqlite3: false
  esbuild: false
# The build finds the licenses of bundled packages, and the checks find imports, in a flat node_modules like that of npm.
nodeLinker: hoisted
