#!/bin/bash
kubectl create role deployment-reader -n shop --verb=get --resource=deployments
kubectl create role scaler -n shop --verb=patch --resource=deployments/scale
kubectl create rolebinding robot-reads-deployments -n shop --role=deployment-reader --serviceaccount=shop:robot
kubectl delete rolebinding robot-scales -n shop --ignore-not-found
kubectl create rolebinding robot-scales -n shop --role=scaler --serviceaccount=shop:robot
kubectl scale deployment/web --replicas=1 -n shop --as=system:serviceaccount:shop:robot
