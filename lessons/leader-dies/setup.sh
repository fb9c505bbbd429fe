#!/bin/bash
# The checks compare with the term in which the lesson began.
kubelab status --json | jq '[.members[].term] | max' > /var/tmp/first-term
