#!/bin/bash
# Restarting the kubelet does not help, because it is containerd that has stopped.
ssh node01 systemctl restart kubelet
