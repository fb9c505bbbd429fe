#!/bin/bash
# This picks the Pod without a tier too.
echo 'tier!=db' > answer
