#!/bin/bash
# Cordoning the node is not enough, because this scheduler does not check whether a node is cordoned.
kubectl cordon node01
kubectl delete pods -l app=web
./scheduler
