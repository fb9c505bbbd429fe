#!/bin/bash
kubectl exec db-1 -- touch /blue/note
kubectl delete pod db-1
