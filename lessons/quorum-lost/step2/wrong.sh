#!/bin/bash
# This needs the API server to read the Pod from the store.
timeout 2 kubectl exec web -- cat /tmp/index.html > page
