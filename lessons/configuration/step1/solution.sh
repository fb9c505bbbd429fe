#!/bin/bash
sed -i 's/good morning/good evening/' app.yaml
kubectl apply -f app.yaml
# Any change of the Pod makes the kubelet look at it now, and not within the next minute.
sleep 1
kubectl annotate pods -l app=app look=now
