#!/bin/sh
# Forwards to the script's new location. Node containers still use this path as their entry point, so that they also work with images from
# earlier versions, which have the script here.
exec sh "$(dirname "$0")/../../../node/src/reap.sh" "$@"
