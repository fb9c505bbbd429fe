#!/bin/bash
# Without -n, the quota is created in the "default" namespace.
kubectl create quota pods --hard=pods=2
