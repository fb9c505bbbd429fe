#!/bin/bash
# /tmp belongs to the container.
kubectl exec duo -c clock -- touch /tmp/note /tmp/stop
kubectl wait pod/duo --for=jsonpath='{.status.containerStatuses[?(@.name=="clock")].restartCount}'=1 --timeout=60s
