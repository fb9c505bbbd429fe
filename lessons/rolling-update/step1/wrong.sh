#!/bin/bash
# A label of the Deployment is no part of its template, so no Pod is replaced.
kubectl label deployment web version=2
