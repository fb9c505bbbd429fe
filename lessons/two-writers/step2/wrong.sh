#!/bin/bash
# Now the conflicts are noticed, but the refused additions are not made again.
sed -i 's/ | del(.metadata.resourceVersion)//' add-one
./race
