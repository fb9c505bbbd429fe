#!/bin/bash
kubectl create -f - <<'END'
apiVersion: v1
kind: Binding
metadata:
  name: first
target:
  kind: Node
  name: node01
END
