apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ingress-from-shop
  namespace: shop
spec:
  podSelector: {}          # all Pods in the policy's namespace
  policyTypes: [Ingress]
  ingress: []              # no rule, so no connection is allowed
