#!/bin/bash
# Applying the manifest recreates the shop, but the Secret's original key is still lost.
kubectl create secret generic shop-key --from-literal=KEY=guessed
kubectl apply -f shop.yaml
