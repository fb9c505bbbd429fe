#!/bin/bash
# This limits the namespace default.
kubectl create quota pods --hard=pods=2
