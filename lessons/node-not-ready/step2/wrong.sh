#!/bin/bash
# Restarting does not help, because the kubelet reads the same broken configuration again.
ssh node01 systemctl restart kubelet
