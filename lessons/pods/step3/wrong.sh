#!/bin/bash
# /tmp is not on a volume, so its files are lost when the container restarts.
kubectl exec duo -c clock -- touch /tmp/note /tmp/stop
kubectl wait pod/duo --for=jsonpath='{.status.containerStatuses[?(@.name=="clock")].restartCount}'=1 --timeout=60s
