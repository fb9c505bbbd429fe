#!/bin/sh
# Implements the two commands of crictl that scripts for kind use: "images" and "rmi". Debian 13 has no
# package of crictl, and crictl cannot talk to Docker. A real crictl in /usr/local/bin takes precedence.
set -e
unsupported() {
  echo 'This is not the real crictl: it supports only "images [-q] [NAME]" and "rmi NAME...".' >&2
  if [ -S /run/docker.sock ] && [ ! -e /etc/crictl.yaml ]; then echo 'This node runs Docker, so use "docker" instead.' >&2
  else echo "To install crictl, run \"kubelab crictl $(hostname)\" on the host." >&2
  fi
  exit 1
}

# Prints the full name of an image, as CRI does.
full_name() {
  case ${1%%/*} in
    "$1") echo "docker.io/library/$1" ;;
    *[.:]* | localhost) echo "$1" ;;
    *) echo "docker.io/$1" ;;
  esac
}

# Prints the name with its tag, the ID and the size of each image.
list() {
  if [ -e /etc/crictl.yaml ]; then
    # containerd also lists each image under its ID, with the same digest.
    all=$(ctr -n k8s.io images list)
    echo "$all" | awk 'NR > 1 { if ($1 ~ /^sha256:/) id[$3] = $1; else if ($1 !~ /@/) { digest[$1] = $3; size[$1] = $4 $5 } }
      END { for (name in digest) print name, id[digest[name]] ? id[digest[name]] : digest[name], size[name] }'
  else
    all=$(docker images --no-trunc --filter dangling=false --format '{{.Repository}}:{{.Tag}} {{.ID}} {{.Size}}')
    echo "$all" | while read -r name rest; do [ -z "$name" ] || echo "$(full_name "$name") $rest"; done
  fi
}

command=${1-}
[ $# = 0 ] || shift
case $command in
  images | image | img)
    quiet='' wanted=''
    for word; do
      case $word in
        ls | list) ;;
        -q | --quiet) quiet=yes ;;
        -*) unsupported ;;
        *) wanted=$(full_name "$word") ;;
      esac
    done
    images=$(list)
    echo "$images" | sort | awk -v quiet="$quiet" -v wanted="$wanted" -v format='%-50s %-19s %-19s %s\n' '
      BEGIN { if (!quiet) printf format, "IMAGE", "TAG", "IMAGE ID", "SIZE" }
      NF { name = tag = $1; sub(/:[^:]*$/, "", name); sub(/.*:/, "", tag) }
      !NF || (wanted && wanted != name && wanted != $1) { next }
      quiet { if (!seen[$2]++) print $2; next }
      { printf format, name, tag, substr($2, 8, 13), $3 }'
    ;;
  rmi)
    case " $*" in ' ' | *' -'*) unsupported ;; esac
    for word; do
      images=$(list)
      names=$(echo "$images" | awk -v name="$(full_name "$word")" -v id="sha256:${word#sha256:}" \
        '$1 == name || $1 == name ":latest" || (length(id) > 12 && index($2, id) == 1) { print $1 }')
      [ -n "$names" ] || { echo "no such image $word" >&2; exit 1; }
      # shellcheck disable=SC2086 # a list of words
      if [ -e /etc/crictl.yaml ]; then ctr -n k8s.io images delete $names; else docker rmi $names; fi >/dev/null
      # shellcheck disable=SC2086 # a list of words
      printf 'Deleted: %s\n' $names
    done
    ;;
  *) unsupported ;;
esac
