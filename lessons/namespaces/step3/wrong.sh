#!/bin/bash
# It works, but now the robot can change the image too.
kubectl create rolebinding robot-scales -n shop --clusterrole=edit --serviceaccount=shop:robot
kubectl scale deployment/web --replicas=1 -n shop --as=system:serviceaccount:shop:robot
