#!/bin/bash
# The file can contain the response headers too.
curl -si "http://$(kubectl get --raw '/api/v1/namespaces/default/pods?resourceVersion=0' | jq -r '.items[0].status.podIP'):8080" > page
