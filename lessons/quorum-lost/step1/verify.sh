#!/bin/bash
. /opt/lesson/check.sh

down=$(store | jq 'map(select(.state != "running")) | length')
case $down in
  0) fail "All three etcd members are running." ;;
  1) fail "Two of three members are running, which is still a quorum." ;;
  2) echo "One of three members is running, which is not a quorum." ;;
  *) fail "All three members are down, which is more than necessary. Start one again." ;;
esac
