#!/bin/bash
owner="{ apiVersion: greeting.apiVersion, kind: 'Greeting', name, uid: greeting.metadata.uid }"
sed -i "s/const metadata = .*/const metadata = { name, ownerReferences: [$owner] };/" controller.mjs
kubectl apply -f greetings.yaml
./deploy
kubectl wait configmap/second --for=jsonpath='{.metadata.ownerReferences[0].kind}'=Greeting --timeout=60s
kubectl delete greeting second
