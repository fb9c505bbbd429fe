#!/bin/bash
kubectl scale deployment/web --replicas=2
