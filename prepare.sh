#!/bin/sh
# The last step of `npm ci` in a source tree: npm's scripts, and tools such as vitest, run on the Node that the tree
# brings, whatever the machine has, and the program is bundled.

set -eu

root=$PWD
node=$root/runtime/node
version=$("$node" --version 2> /dev/null || echo none)
if ! grep -q "\"${version#v}\"" runtime/package.json; then
  . src/find-node.sh
  . src/fetch-node.sh
  fetch_node || find_node src/node-check.ts
fi
ln -sf "$node" node_modules/.bin/node
exec "$node" build.ts
