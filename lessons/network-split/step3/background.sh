#!/bin/bash
# The check compares with the term in which this step began.
kubelab status --json | jq '[.members[].term] | max' > /var/tmp/first-term
