#!/bin/bash
# The record goes, and the process stays.
kubectl delete pods --field-selector spec.nodeName=node01 --force
