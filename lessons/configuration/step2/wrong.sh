#!/bin/bash
# The template is the same as before, so no Pod is replaced.
kubectl apply -f app.yaml
