#!/bin/bash
. /opt/lesson/check.sh

down=$(store | jq 'map(select(.state != "running")) | length')
case $down in
  0) fail "All three members of the store run." ;;
  1) fail "Two of three members run, and they are a majority." ;;
  2) echo "One of three members runs, and that is no majority." ;;
  *) fail "All three members are down. Fewer are enough: start one again." ;;
esac
