#!/bin/bash
# Deleting the ConfigMap by hand does not fix the controller.
kubectl delete greeting second
kubectl delete configmap second
