#!/bin/bash
# Restarting does not help, because the kubelet still cannot parse the manifest.
systemctl restart kubelet
