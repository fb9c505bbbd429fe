#!/bin/bash
kubectl wait --for=condition=Ready pod/duo --timeout=120s
until kubectl exec duo -c clock -- touch /www/note /tmp/stop; do sleep 1; done
