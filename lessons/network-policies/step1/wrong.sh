#!/bin/bash
# An empty namespaceSelector matches every namespace.
kubectl apply -f - <<'EOF'
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ingress-from-shop
  namespace: shop
spec:
  podSelector: {}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: {}
EOF
# ---
# Only web may connect, so db cannot reach web.
kubectl patch networkpolicy ingress-from-shop -n shop --type=merge -p '{"spec": {"ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "web"}}}]}]}}'
# Advice: shop/db cannot connect
