#!/bin/bash
kubectl scale statefulset/db --replicas=1
kubectl delete pvc blue-db-1
kubectl scale statefulset/db --replicas=2
