#!/bin/bash
# A subdirectory of the volume survives too.
kubectl exec duo -c web -- sh -c 'mkdir /www/notes; mv /www/note /www/notes/'
