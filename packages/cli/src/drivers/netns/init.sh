#!/bin/sh
# A running supervisor from an earlier version starts its nodes through this path.
exec sh "$(dirname "$0")/../../../../lab/src/drivers/netns/init.sh" "$@"
