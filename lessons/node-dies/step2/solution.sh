#!/bin/bash
kubectl delete pod db-0 --force
