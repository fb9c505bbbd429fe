#!/bin/bash
# Deleting the ConfigMap by hand does not fix the controller.
kubectl delete greeting second
kubectl delete configmap second
# ---
# The owner reference was added by hand.
kubectl patch configmap first -p "$(kubectl get greeting first -o json | jq '{metadata: {ownerReferences: [{apiVersion, kind, name: "first", uid: .metadata.uid}]}}')"
# Advice: has not set
kubectl delete configmap first --wait=false
# ---
# The controller is right, but the Greeting and its ConfigMap were deleted by hand before it was deployed.
kubectl delete configmap second --ignore-not-found
sed -i "s/const metadata = .*/const metadata = { name, ownerReferences: [{ apiVersion: greeting.apiVersion, kind: 'Greeting', name, uid: greeting.metadata.uid }] };/" controller.mjs
./deploy
# Advice: before this controller started
