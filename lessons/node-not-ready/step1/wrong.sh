#!/bin/bash
# The kubelet service is started but not enabled, so it will not start after a reboot.
ssh node01 systemctl start kubelet
kubectl wait --for=condition=Ready node/node01 --timeout=120s
# ---
# With --runtime, the unit is enabled only until the next reboot.
ssh node01 'systemctl disable kubelet; systemctl enable --runtime --now kubelet'
kubectl wait --for=condition=Ready node/node01 --timeout=120s
# Advice: permanently
ssh node01 systemctl disable --runtime kubelet
