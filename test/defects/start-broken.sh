#!/bin/sh
# Starts Tessera from its sources with throwing-calls.ts and throwing-door.ts. With ONLY_DOOR_BROKEN it does without the first.
root=$(cd "$(dirname "$0")/../.." && pwd)
read -r options < "$root/src/node-options.txt"
set -- --import "$root/test/defects/throwing-door.ts" "$root/src/main.ts" "$@"
[ -n "${ONLY_DOOR_BROKEN-}" ] || set -- --import "$root/test/defects/throwing-calls.ts" "$@"
# shellcheck disable=SC2086
exec "$root/node_modules/.bin/node" $options "$@"
