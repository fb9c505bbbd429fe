#!/bin/bash
. /opt/lesson/check.sh

# A container that is about to crash is briefly ready, so also check that the server has started.
rolled_out api && inside deployment/api -- netstat -ltn | grep -q LISTEN ||
  fail "The server in the Deployment api is not running. Read its log with kubectl logs deployment/api."
echo "The server is running."
