# Fetches the Node that runtime/package-lock.json names, with npm. Read by other shell scripts, after src/find-node.sh.
#
# It is no dependency in package.json, since npm would link it into node_modules/.bin of every project that has this
# package, where it would go before the user's own `node`; and those who have a new one need no other.

# Makes runtime/node and sets node to it. Else it sets reason to a sentence.
fetch_node() {
  name_node_package
  if [ -z "$package" ]; then
    reason='There is none to fetch for this system: install it, and put it first in PATH.'
    return 1
  elif ! command -v npm > /dev/null; then
    reason='Install it, or npm, which can fetch one.'
    return 1
  elif ! [ -w "$root/runtime" ]; then
    reason="Run 'tessera --version' once as the owner of $root, which fetches one."
    return 1
  fi
  echo "tessera: fetching a Node for $root, once" >&2
  # Several may fetch at the same time: each has a directory of its own, and the last step is a single one.
  new=$root/runtime/new.$$
  node=$root/runtime/node
  (
    trap 'rm -rf "$new"' EXIT
    trap 'exit 1' HUP INT TERM
    mkdir "$new" && cp "$root/runtime/package.json" "$root/runtime/package-lock.json" "$new" && cd "$new" || exit 1
    # When an installation runs this, npm finds the options of that one in the environment.
    npm ci --no-global --include=optional --ignore-scripts --no-dry-run --no-package-lock-only --no-audit --no-fund --loglevel=error >&2 < /dev/null || exit 1
    # npm succeeds even if it could not download an optional package.
    [ -f "node_modules/$package/bin/node" ] || exit 1
    "node_modules/$package/bin/node" --version > /dev/null < /dev/null || exit 2
    mv -f "node_modules/$package/bin/node" "$node"
  ) && return
  if [ $? = 2 ]; then
    echo 'tessera: the fetched Node cannot run on this host, and was not kept' >&2
    reason='Install it, or the library that the fetched Node lacks (libatomic1 in slim images).'
    return 1
  fi
  reason="npm could not fetch one: run 'tessera --version' once where it reaches a registry, or install a newer Node."
  return 1
}
