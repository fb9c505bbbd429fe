#!/bin/bash
# Changing the Greeting makes the controller recreate the ConfigMap once, but the controller still misses the next deletion.
kubectl delete configmap second
kubectl annotate greeting second look=again
