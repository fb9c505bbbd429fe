#!/bin/bash
# An earlier attempt has left a larger quota, but the smallest one applies.
kubectl create quota a-first-try --hard=pods=3 -n shop
