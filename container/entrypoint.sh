#!/bin/sh
# Begins a container, whose words may leave out the program: `docker run tessera --appendonly yes`.

case ${1-} in
  '' | -* | *.conf) set -- valkey-server "$@" ;;
esac
case ${1##*/} in
  valkey-server | redis-server | tessera) ;;
  *) exec "$@" ;;
esac
server=$1
shift
case ${1-} in
  -v | --version | -h | --help | -p | -a | -s | status | cluster | group | backup | archive | restore | rewind \
    | check | import | compare | doctor | memory | keys | benchmark | completion) exec "$server" "$@" ;;
esac

# Other images take options from these variables. They are split at blanks, and a star in them is no pattern.
set -f
# shellcheck disable=SC2086
set -- "$server" "$@" ${REDIS_ARGS-} ${REDIS_EXTRA_FLAGS-} ${VALKEY_EXTRA_FLAGS-}
set +f
if [ -n "${VALKEY_PASSWORD-}${REDIS_PASSWORD-}" ]; then
  case $* in
    *--requirepass* | *.conf*) ;;
    *) echo 'tessera: VALKEY_PASSWORD and REDIS_PASSWORD set no password, as in the official images: use --requirepass.' >&2 ;;
  esac
fi
# The server words the line that tells that it is ready as Redis does (src/lifecycle/log-lines.ts).
export TESSERA_CONTAINER=yes

# Root hands over to the owner of the volume, so a volume of another image works as it is. One of root's goes to the image's user first,
# with the files that a server keeps there.
data=${0%/usr/local/bin/*}/data
if [ "$(id -u)" = 0 ] && [ -d "$data" ]; then
  [ "$(stat --format=%u "$data")" != 0 ] || chown 999:999 "$data"
  for path in "$data"/*.rdb "$data"/*.aof "$data"/appendonlydir "$data"/nodes.conf*; do
    [ ! -e "$path" ] || chown -R -h --from=0 --reference="$data" "$path"
  done
  owner=$(stat --format='--reuid=%u --regid=%g' "$data")
  # A container without capabilities cannot change its user.
  # shellcheck disable=SC2086
  setpriv $owner --clear-groups true 2> /dev/null && set -- setpriv $owner --clear-groups -- "$@"
fi
exec "$@"
