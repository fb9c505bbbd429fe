#!/bin/bash
kubectl apply -f greeter.yaml
kubectl wait --for=condition=Established crd/greetings.lessons.kubelab.dev --timeout=60s
kubectl apply -f greetings.yaml
