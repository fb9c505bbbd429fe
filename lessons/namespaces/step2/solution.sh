#!/bin/bash
kubectl create role pod-reader -n shop --verb=get,list --resource=pods
kubectl create rolebinding robot-reads-pods -n shop --role=pod-reader --serviceaccount=shop:robot
