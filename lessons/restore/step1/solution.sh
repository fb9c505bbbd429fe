#!/bin/bash
if [ ! -e latecomer-address ]; then kubelab save evening --yes && ./next-morning; fi
echo order-2 order-4 > answer
