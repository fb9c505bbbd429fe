#!/bin/sh
# The commands of nodes' containers name this path, because images of earlier versions have the script here.
exec sh "$(dirname "$0")/../../../node/src/reap.sh" "$@"
