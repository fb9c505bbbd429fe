#!/bin/bash
# This selector also matches the Pod that has no "tier" label.
echo 'tier!=db' > answer
