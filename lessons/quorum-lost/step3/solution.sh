#!/bin/bash
kubelab start etcd-1
kubectl create configmap back
