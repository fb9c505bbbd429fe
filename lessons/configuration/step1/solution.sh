#!/bin/bash
sed -i 's/good morning/good evening/' app.yaml
kubectl apply -f app.yaml
# Any change to the Pod makes the kubelet sync it immediately, instead of within the next minute.
sleep 1
kubectl annotate pods -l app=app look=now
