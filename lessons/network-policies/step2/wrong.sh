#!/bin/bash
# A port without a protocol is a TCP port, but DNS queries use UDP.
kubectl apply -f egress.yaml
kubectl apply -f - <<'EOF'
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: egress-to-dns
  namespace: shop
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: kube-system}
          podSelector:
            matchLabels: {k8s-app: kube-dns}
      ports:
        - {port: 53}
EOF
# ---
# The egress policies select only web, so db can reach every Pod.
kubectl patch networkpolicy egress-to-dns egress-to-shop -n shop --type=merge -p '{"spec": {"podSelector": {"matchLabels": {"app": "web"}}}}'
kubectl patch networkpolicy egress-to-dns -n shop --type=merge -p '{"spec": {"egress": [{"ports": [{"port": 53, "protocol": "UDP"}, {"port": 53}]}]}}'
# Advice: db can still connect
kubectl delete networkpolicy egress-to-dns egress-to-shop -n shop
