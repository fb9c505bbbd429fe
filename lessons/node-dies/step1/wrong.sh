#!/bin/bash
# db is not replaced, because the StatefulSet controller waits until the old Pod is gone.
kubelab kill node01 --watch
echo web db > answer
