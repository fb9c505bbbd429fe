#!/bin/bash
kubectl create quota pods --hard=pods=2 -n shop
kubectl apply -f web.yaml
