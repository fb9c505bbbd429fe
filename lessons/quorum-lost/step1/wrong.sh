#!/bin/bash
# The other two go on.
kubelab kill etcd-1
