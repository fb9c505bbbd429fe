#!/bin/bash
# Weights apply within one rule. Of two rules with the same match, the first one gets all requests.
kubectl apply -f - <<'EOF'
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
    - name: shop
  hostnames: [shop.kubelab.localhost]
  rules:
    - matches:
        - path: {type: PathPrefix, value: /}
      backendRefs:
        - {name: shop-v1, port: 80, weight: 3}
    - matches:
        - path: {type: PathPrefix, value: /}
      backendRefs:
        - {name: shop-v2, port: 80, weight: 1}
    - matches:
        - path: {type: PathPrefix, value: /api}
      backendRefs:
        - {name: api, port: 80}
EOF
