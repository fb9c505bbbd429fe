#!/bin/bash
# The cordon alone does not stop a scheduler that ignores it.
kubectl cordon node01
kubectl delete pods -l app=web
./scheduler
