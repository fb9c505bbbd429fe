#!/bin/bash
kubectl apply -f first.yaml
