#!/bin/bash
# The "edit" role allows scaling, but it also lets the service account change the image.
kubectl create rolebinding robot-scales -n shop --clusterrole=edit --serviceaccount=shop:robot
kubectl scale deployment/web --replicas=1 -n shop --as=system:serviceaccount:shop:robot
