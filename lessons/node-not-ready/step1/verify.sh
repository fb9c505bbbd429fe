#!/bin/bash
. /opt/lesson/check.sh

on_node01 systemctl is-active --quiet kubelet || fail "The kubelet on node01 is not running."
[ "$(on_node01 systemctl is-enabled kubelet)" = enabled ] || fail "The kubelet is running, but its unit is not enabled permanently, so it would not start after a reboot."
[ "$(node_ready node01)" = True ] || fail "The kubelet is running, but node01 is not Ready yet."
echo "node01 is Ready, and its kubelet starts at boot."
