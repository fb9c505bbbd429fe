#!/bin/bash
# The request now succeeds, but the server can read every ConfigMap in the namespace.
kubectl patch role api --type=json -p '[{"op": "remove", "path": "/rules/0/resourceNames"}]'
