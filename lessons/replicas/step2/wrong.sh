#!/bin/bash
# Adding a label does not stop the Pod from matching the selector.
kubectl label pods -l app=web strange=true
