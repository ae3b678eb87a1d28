#!/bin/sh
# Lays the built program out as the image has it: install.sh ROOT. The image has Node in /usr/local/bin.

set -eu

source=$(dirname "$0")/..
program=$1/opt/tessera
commands=$1/usr/local/bin

mkdir -p "$program/src" "$program/runtime" "$commands" "$1/data"
cp -R "$source/dist" "$source/package.json" "$source/cluster.conf" "$source/LICENSE" "$program"
cp "$source"/src/*.sh "$source/src/node-options.txt" "$program/src"
# The launcher takes this Node without trying its features.
ln -s ../../../usr/local/bin/node "$program/runtime/node"
for name in tessera valkey-server redis-server; do
  ln -s ../../../opt/tessera/src/launch.sh "$commands/$name"
done
cp "$source/container/valkey-cli.sh" "$commands/valkey-cli"
ln -s valkey-cli "$commands/redis-cli"
cp "$source/container/entrypoint.sh" "$commands/container-entrypoint"
# Compose files call the entry point of the official images by this name.
ln -s container-entrypoint "$commands/docker-entrypoint.sh"
chmod 755 "$commands/container-entrypoint" "$commands/valkey-cli" "$program/src/launch.sh"
