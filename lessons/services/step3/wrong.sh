#!/bin/bash
# From the namespace "other", the name "web" resolves to web.other.svc.cluster.local.
echo web > answer
