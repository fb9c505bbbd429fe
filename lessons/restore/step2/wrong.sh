#!/bin/bash
# Applying the manifest recreates the shop, but the Secret's original key is still lost.
kubectl create secret generic shop-key --from-literal=KEY=guessed
kubectl apply -f shop.yaml
# ---
# The orders were not exported. Running the script again recreates them, and everything looks right until its
# last line deletes the shop.
kubelab reset evening
kubectl rollout status deployment/shop --timeout=120s
head -n -1 next-morning | bash
# Advice: was run after the restore
tail -n 1 next-morning | bash
