#!/bin/bash
# In that namespace this means web.other.svc.cluster.local.
echo web > answer
