#!/bin/sh
# Starts Tessera: finds a Node that can run it and becomes that process, so that the caller's pid is the server's.
#
# A published package has dist/src/main.js. A source tree runs that too while it is newer than every source, because it
# starts faster, and else src/main.ts as it is.

set -u

# With fewer files, this script or Node crashes before the server can say what it needs (descriptor-limit.ts).
files_least=32
files=$(ulimit -n)
if [ "$files" != unlimited ] && [ "$files" -lt $files_least ]; then
  files=$(ulimit -H -n)
  if [ "$files" != unlimited ] && [ "$files" -lt $files_least ]; then
    # The shell may have no descriptor left for a redirection of its own.
    exec sh -c 'echo "$0" >&2; exit 1' "Your current 'ulimit -n' of $files is not enough for the server to start. \
Please increase your open file limit to at least 1024. Exiting."
  fi
  ulimit -S -n $files_least
fi

self=$0
case $self in
  */*) ;;
  *) self=./$self ;;
esac
while [ -h "$self" ]; do
  link=$(readlink "$self")
  case $link in
    /*) self=$link ;;
    *) self=${self%/*}/$link ;;
  esac
done
here=$PWD
cd -P "${self%/*}/.." && root=$PWD && cd "$here" || exit 1

main=$root/dist/src/main.js
# Other programs are called as little as can be: each takes a hundredth of the time to ready.
has_newer() {
  [ "$1" -nt "$main" ] && return
  [ -d "$1" ] || return
  for path in "$1"/*; do
    has_newer "$path" && return
  done
  return 1
}
if [ -f "$root/src/main.ts" ]; then
  if [ ! -f "$main" ] || has_newer "$root/package.json" || has_newer "$root/src" || has_newer "$root/workers"; then
    main=$root/src/main.ts
  fi
fi

. "$root/src/find-node.sh"
find_node "${main%/*}/node-check.${main##*.}" "${1-}"

# Keeping what Node compiles halves the work of the next start. Only where this package may write to itself: what is
# kept is run, so it must not be in a place that others can write to.
if [ -w "$root" ]; then
  NODE_COMPILE_CACHE=${NODE_COMPILE_CACHE:-$root/node_modules/.cache/tessera}
  export NODE_COMPILE_CACHE
fi
# The C library reserves 64 MB of address space for each thread that allocates, which src/server/address-space.ts does not count.
[ "$(ulimit -v)" = unlimited ] || export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-2}"
# glibc raises these limits with each large block that is freed, until every thread's allocator keeps up to 64 MB that it does not use.
export MALLOC_MMAP_THRESHOLD_="${MALLOC_MMAP_THRESHOLD_:-2097152}" MALLOC_TRIM_THRESHOLD_="${MALLOC_TRIM_THRESHOLD_:-2097152}"
# The options keep the room for young objects small, since even an idle thread goes through all of it; V8 enlarges it under load.
# Old objects are collected when they have grown by half: V8 would let each thread's heap grow to four times what is in use.
# V8's compilation cache would keep every Lua script through six such collections, long after the server has dropped it.
# Functions that have not run for a while keep their code, which the next snapshot or failover needs at once.
# A thread frees the garbage of its start and of bursts itself, for which it needs gc().
# And fewer threads for V8's own work than there are processors (0 means one less): Node's default of four can take all of them
# from the threads that execute commands. They compile a function for good only after ten thousand calls: before, much of it would
# soon be compiled again, since long scripts come to new paths for a while.
# The request path is many small functions, so V8 may inline more than it would. It keeps adding their offsets as 32-bit
# integers: its feedback for sums of up to 53 bits costs several instructions each. Most loops there run once or twice,
# so peeling and unrolling them would only make the compiler take half as long again.
# V8 takes a thread that allocates nothing for idle, and would collect its heap several times over
# (base/large-garbage.ts asks for a collection when one is worth it).
# V8 records a function's types from its first call on, so that a path which the rehearsal takes once is known when
# the function is compiled.
# The baseline compiler is off: its code would take 4 MB in each thread, also for functions that are optimized since.
# Its mode of saving memory is off but for our own collections (base/large-garbage.ts).
read -r options < "$root/src/node-options.txt"
[ "$node" != "$own" ] || drop_unknown_options
# shellcheck disable=SC2086
exec "$node" $options "$main" "$@"
