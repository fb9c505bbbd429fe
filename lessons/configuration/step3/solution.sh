#!/bin/bash
kubectl patch deployment app -p '{"spec": {"template": {"spec": {"containers": [{"name": "app", "env": [
  {"name": "PASSWORD", "value": null, "valueFrom": {"secretKeyRef": {"name": "database", "key": "password"}}}]}]}}}}'
