#!/bin/bash
kubectl apply -f duo.yaml
kubectl wait --for=condition=Ready pod/duo --timeout=120s
kubectl exec duo -c clock -- wget -O /tmp/hello.txt http://localhost:8080/hello.txt
