#!/bin/bash
# The "get" verb only allows reading one Pod by name. Listing Pods requires "list".
kubectl create role pod-getter -n shop --verb=get --resource=pods
kubectl create rolebinding robot-gets-pods -n shop --role=pod-getter --serviceaccount=shop:robot
