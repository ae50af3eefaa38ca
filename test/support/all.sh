#!/usr/bin/env bash
# Runs all test files but those that the arguments leave out. Simulations only compute: they run beside the others, at
# the lowest priority. The last lines name what failed, and have the totals of both: `N passed, N failed[, N skipped]`.
set -uo pipefail
cd "$(dirname "$0")/../.."

simulations=('dist/test/sim/*.test.js' 'dist/test/raft-sim/*.test.js')
reports=$(mktemp -d)
trap 'rm -rf "$reports"' EXIT
[ ! -t 1 ] || export FORCE_COLOR=1

# part NAME COMMAND...: runs the command, and keeps its closing lines for the end.
part() {
  local name=$1
  shift
  "$@" 2>&1 | awk -v closing="$reports/$name.closing" '
    /^(FAILED |[0-9]+ passed, [0-9]+ failed)/ { print > closing; next }
    { print; fflush() }'
}

part simulations nice -n 19 node_modules/.bin/mocha "${simulations[@]}" >"$reports/simulations" &
ignored=()
for pattern in "${simulations[@]}" "$@"; do ignored+=(--ignore "$pattern"); done
part others node_modules/.bin/mocha "${ignored[@]}" 'dist/test/**/*.test.js'
status=$?
wait $! || status=1
cat "$reports/simulations"
awk -v status="$status" '
  /^FAILED / { print; next }
  { passed += $1; failed += $3; skipped += $5 }
  END {
    # A run that ended early has no closing line.
    if (status != 0 && failed == 0) failed = 1
    print passed + 0 " passed, " failed + 0 " failed" (skipped > 0 ? ", " skipped " skipped" : "")
    exit failed > 0
  }' "$reports"/*.closing /dev/null
