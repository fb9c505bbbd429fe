#!/bin/bash
kubelab kill etcd-1 etcd-2
