#!/bin/bash
# The verb get is for one object that is named. All Pods are a list.
kubectl create role pod-getter -n shop --verb=get --resource=pods
kubectl create rolebinding robot-gets-pods -n shop --role=pod-getter --serviceaccount=shop:robot
