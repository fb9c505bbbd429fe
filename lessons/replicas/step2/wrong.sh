#!/bin/bash
# With a further label the Pod still matches the selector.
kubectl label pods -l app=web strange=true
