#!/bin/bash
address=$(kubectl get --raw '/api/v1/namespaces/default/pods?resourceVersion=0' | jq -r '.items[0].status.podIP')
curl -s "http://$address:8080" > page
