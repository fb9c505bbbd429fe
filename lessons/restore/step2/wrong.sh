#!/bin/bash
# The manifest brings the shop back, but nothing brings back the key.
kubectl create secret generic shop-key --from-literal=KEY=guessed
kubectl apply -f shop.yaml
