#!/bin/bash
sed -i "s/'.items\[\] | .metadata.name'/'.items[] | select(.spec.unschedulable != true) | .metadata.name'/" scheduler
kubectl cordon node01
kubectl delete pods -l app=web
./scheduler
