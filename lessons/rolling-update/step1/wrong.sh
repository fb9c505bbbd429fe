#!/bin/bash
# This labels the Deployment itself and not its Pod template, so no Pod is replaced.
kubectl label deployment web version=2
