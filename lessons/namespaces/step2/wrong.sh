#!/bin/bash
# The "get" verb only allows reading one Pod by name. Listing Pods requires "list".
kubectl create role pod-getter -n shop --verb=get --resource=pods
kubectl create rolebinding robot-gets-pods -n shop --role=pod-getter --serviceaccount=shop:robot
# ---
# The verb deletecollection deletes Pods too.
kubectl create role cleaner -n shop --verb=list,deletecollection --resource=pods
kubectl create rolebinding cleaner -n shop --role=cleaner --serviceaccount=shop:robot
# Advice: deletecollection
kubectl delete role,rolebinding cleaner -n shop
