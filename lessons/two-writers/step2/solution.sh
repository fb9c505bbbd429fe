#!/bin/bash
sed -i 's/ | del(.metadata.resourceVersion)//; s/^read_add_write$/until read_add_write; do sleep 0.1; done/' add-one
./race
