#!/bin/bash
# The cluster does not read your files.
sed -i 's/good morning/good evening/' app.yaml
