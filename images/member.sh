#!/bin/sh
# The entry point of kubelab's container image: member.sh COMPONENT|kubelab ARGUMENT...
dist=${0%/images/member.sh}/dist
export KUBELAB_IN_IMAGE=1 KUBELAB_DASHBOARD_DATA_DIR=/var/lib/kubelab-dashboard
[ -f "$dist/$1.flags" ] || set -- kubelab "$@"
program=$dist/$1
shift
read -r flags <"$program.flags"
# In a static pod, KUBELAB_NODE is a link to Node.js that is named after the component, so that "ps" shows the
# component's name.
# shellcheck disable=SC2086 # a list of words
exec "${KUBELAB_NODE:-node}" $flags "$program.js" "$@"
