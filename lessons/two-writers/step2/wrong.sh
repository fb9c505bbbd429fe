#!/bin/bash
# Conflicts are now detected, but the rejected updates are not retried.
sed -i 's/ | del(.metadata.resourceVersion)//' add-one
./race
