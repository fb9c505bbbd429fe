#!/bin/sh
# Scripts for kind load images with "ctr images import". On a node that runs Docker, this passes the archive
# to Docker.
if [ -e /etc/crictl.yaml ] || [ ! -S /run/docker.sock ]; then exec /usr/bin/ctr "$@"; fi

case " $* " in
  *' --address'[\ =]* | *' -a'[\ =]*) exec /usr/bin/ctr "$@" ;;
  *' images import '* | *' image import '* | *' i import '*)
    # The archive is the last argument.
    for archive; do :; done
    if [ "$archive" = - ]; then exec docker load; fi
    exec docker load --input "$archive"
    ;;
esac
echo 'This node runs Docker, so ctr supports only "images import". Use "docker" instead.' >&2
exit 1
