#!/bin/bash
# Editing the file has no effect on the cluster until you apply it.
sed -i 's/good morning/good evening/' app.yaml
