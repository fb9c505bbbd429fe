#!/bin/bash
# This answer is wrong because it omits order-2, which was modified after the snapshot and would also be
# rolled back.
kubelab save evening --yes && ./next-morning
echo order-4 > answer
