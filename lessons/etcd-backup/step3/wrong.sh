#!/bin/bash
# A new Secret with the same name does not contain the original key.
kubectl create secret generic shop-key --from-literal=KEY=guessed
