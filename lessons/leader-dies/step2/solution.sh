#!/bin/bash
kubectl get configmaps -o name > stored
grep confirmed writes.log | grep -c -v -w -F -f stored > answer
cat answer
