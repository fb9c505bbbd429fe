#!/bin/bash
sed -i 's/value: EURO/value: EUR/; s/value: 127.0.0.1/value: 0.0.0.0/' shop.yaml
kubectl apply -f shop.yaml
