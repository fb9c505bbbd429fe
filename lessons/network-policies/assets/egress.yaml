apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: egress-to-shop
  namespace: shop
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector: {}
