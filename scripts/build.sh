#!/bin/sh
# build.sh [DIRECTORY]: compiles the sources to JavaScript for an installed package, because Node does not run TypeScript under
# node_modules. A checkout runs its sources directly and does not need this.
#
# npm runs this script as `prepack` for a tarball, and as `postprepare` after `npm install` and `npm ci`, also for a dependency by git
# URL. The usual `prepare` would cover both cases, but npm would then ask everyone who installs the package to review that script.
set -eu
cd "$(dirname "$0")/.."
directory=${1:-dist}
directory=${directory%/}

# `npm ci --omit=dev` does not install the compiler.
if [ "${npm_lifecycle_event-}" = postprepare ] && [ ! -x node_modules/.bin/tsc ]; then exit; fi

# The processes of a checkout may be running from the directory, so the new one replaces it when it is complete.
new=$directory.$$.tmp
old=$directory.$$.old.tmp
trap 'rm -rf "$new" "$old"' EXIT
trap 'exit 1' HUP INT TERM

tsc -p tsconfig.dist.json --outDir "$new"
tsc -p tsconfig.client.json --noCheck --outDir "$new"
node scripts/client-package.ts "$new"
cp src/ui/manual/reference.html src/ui/manual/manual.css "$new/src/ui/manual/"
node scripts/pages.ts "$new"
node scripts/bundle.ts "$new/bundles/market"

# A process that starts between the two moves finds no files, so an equal directory stays.
if diff -r "$new" "$directory" >/dev/null 2>&1; then exit; fi
if [ -e "$directory" ]; then mv "$directory" "$old"; fi
mv "$new" "$directory"
