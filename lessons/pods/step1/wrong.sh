#!/bin/bash
# Without -c, kubectl takes the first container, which is web.
kubectl apply -f duo.yaml
kubectl wait --for=condition=Ready pod/duo --timeout=120s
kubectl exec duo -- wget -O /tmp/hello.txt http://localhost:8080/hello.txt
