#!/bin/sh
# A supervisor of an earlier version that still runs starts its nodes by this path.
exec sh "$(dirname "$0")/../../../../lab/src/drivers/netns/init.sh" "$@"
