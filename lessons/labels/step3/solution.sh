#!/bin/bash
kubectl delete pods -l 'env!=prod'
