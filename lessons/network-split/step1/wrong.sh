#!/bin/bash
# This is what kubectl shows.
kubelab cut node01 --watch
echo 1 > answer
