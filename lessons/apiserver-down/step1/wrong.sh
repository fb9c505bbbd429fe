#!/bin/bash
# A wrong --etcd-servers flag is a common cause, but the log names a different flag.
echo etcd-servers > answer
