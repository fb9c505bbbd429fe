#!/bin/bash
# The scheduler does not create Pods. It only assigns existing Pods to nodes.
kubelab stop scheduler-1
