#!/bin/sh
# The last step of `npm ci` in a source tree: npm's scripts, and tools such as vitest, run on the Node that the tree
# brings, whatever the machine has, and the program is bundled.

set -eu

# To install from git, npm runs another npm in a temporary clone, which is meant to fetch the tools. That one inherits --global, so it fetches
# nothing, and links the clone where the package is about to be unpacked. The variable is set for it alone.
if [ -n "${_PACOTE_NO_PREPARE_-}" ] && [ ! -d node_modules ]; then
  installed=$(npm root --global)/$npm_package_name
  [ ! -h "$installed" ] || { rm "$installed" && mkdir "$installed"; }
  npm ci --no-global --include=dev --ignore-scripts --no-audit --no-fund < /dev/null
fi

root=$PWD
node=$root/runtime/node
version=$("$node" --version 2> /dev/null || echo none)
. src/find-node.sh
name_node_package
if ! grep -q "\"$package\": *\"${version#v}\"" runtime/package.json; then
  # The link of an earlier run would hide the user's Node.
  rm -f node_modules/.bin/node
  . src/fetch-node.sh
  fetch_node || find_node src/node-check.ts
fi
ln -sf "$node" node_modules/.bin/node
# An install from git packs the tree without running `prepack`, so the types are built here.
[ ! -d node_modules/typescript ] || exec "$node" build.ts --types
exec "$node" build.ts
