#!/bin/bash
# The scheduler only places Pods that exist.
kubelab stop scheduler-1
