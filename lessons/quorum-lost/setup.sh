#!/bin/bash
kubectl run web --image=localhost/kubelab-toolbox:1 --overrides='{"spec": {"terminationGracePeriodSeconds": 1}}' \
  -- sh -c 'echo "still here, number $RANDOM" > /tmp/index.html; exec httpd -f -p 8080 -h /tmp'
kubectl wait --for=condition=Ready pod/web --timeout=120s
