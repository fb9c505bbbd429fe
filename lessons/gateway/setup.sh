#!/bin/bash
kubectl apply -f shop.yaml
kubectl run client --image=localhost/kubelab-toolbox:1 --overrides='{"spec": {"terminationGracePeriodSeconds": 1}}' -- sleep infinity
for name in shop-v1 shop-v2 api; do kubectl expose deployment $name --port=80 --target-port=8080; done
kubectl create ingress shop --rule='shop.kubelab.localhost/*=shop-v1:80' --rule='shop.kubelab.localhost/api*=api:80'
for name in shop-v1 shop-v2 api; do kubectl rollout status deployment/$name --timeout=120s; done
kubectl wait --for=condition=Ready pod/client --timeout=120s
kubectl wait ingress/shop --for=jsonpath='{.status.loadBalancer.ingress[0].ip}' --timeout=60s
