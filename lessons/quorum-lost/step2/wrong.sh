#!/bin/bash
# kubectl exec fails, because the API server has to read the Pod from etcd.
timeout 2 kubectl exec web -- cat /tmp/index.html > page
