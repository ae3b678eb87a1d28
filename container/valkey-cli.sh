#!/bin/sh
# Runs Debian's client, which knows only REDISCLI_AUTH. The probes of Valkey's operator have their password in VALKEYCLI_AUTH.

[ -z "${VALKEYCLI_AUTH+set}" ] || export REDISCLI_AUTH="$VALKEYCLI_AUTH"
exec "${0%/*}/../../bin/valkey-cli" "$@"
