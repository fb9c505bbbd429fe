#!/bin/bash
sed -i 's/value: EURO/value: EUR/' shop.yaml
kubectl apply -f shop.yaml
