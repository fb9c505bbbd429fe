#!/bin/bash
# Record the current Raft term, so that the checks can detect a later election.
kubelab status --json | jq '[.members[].term] | max' > /var/tmp/first-term
