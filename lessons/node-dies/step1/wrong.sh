#!/bin/bash
# A StatefulSet has a controller too, but that one waits.
kubelab kill node01 --watch
echo web db > answer
