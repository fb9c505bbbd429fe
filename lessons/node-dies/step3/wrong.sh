#!/bin/bash
# Nothing moves back by itself.
kubelab start node01
kubectl wait --for=condition=Ready node/node01 --timeout=120s
