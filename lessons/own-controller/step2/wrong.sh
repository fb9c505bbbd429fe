#!/bin/bash
# A change of the Greeting repairs it once, but the next deletion goes unnoticed again.
kubectl delete configmap second
kubectl annotate greeting second look=again
