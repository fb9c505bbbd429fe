#!/bin/bash
kubectl patch role api --type=json -p '[{"op": "add", "path": "/rules/0/resourceNames", "value": ["prices"]}]'
