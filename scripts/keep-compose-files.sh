#!/bin/sh
# Copies the files of Compose nodes from kubelab 0.5.0 or earlier into the volumes that docker-compose.yml now
# gives them. Run it before "docker compose up" replaces the containers. It stops the lab, deletes nothing,
# and can be repeated.
# Usage: sh scripts/keep-compose-files.sh [COMPOSE COMMAND]      The default is: docker compose
set -eu
[ $# -gt 0 ] || set -- docker compose
fail() { echo "error: $*" >&2; exit 1; }

# The paths that Docker and kubelab write themselves.
own='/kubelab/\.cache|/etc/(kubelab|machine-id|docker|crictl\.yaml|nerdctl)|/opt/containerd|/run'

volumes=$("$@" config --volumes)
nodes=$(echo "$volumes" | sed -n 's/_mnt$//p' | sort)
[ -n "$nodes" ] || fail 'docker-compose.yml has no volumes for the files of nodes: update your clone first'
"$@" stop

for node in $nodes; do
  container=$("$@" ps --all --quiet "$node")
  [ -n "$container" ] || fail "$node has no container: pass the Compose command that started the lab, with its options"
  mounts=$(docker inspect --format '{{range .Mounts}} {{.Name}}{{end}} ' "$container")
  case $mounts in *"${node}_mnt "*) echo "$node already has its volumes"; continue ;; esac

  # The volume node-1_etc_kubernetes holds /etc/kubernetes. /var is copied in parts, because the node's data
  # volumes are mounted inside it.
  kept=$(echo "$volumes" | sed -n "s/^${node}_//p" | tr _ / | paste -s -d '|' -)
  changes=$(docker diff "$container")
  paths=$(echo "$changes" | sed -En "s#^[AC] (/($kept|var(/lib)?/[^/]+))\$#\\1#p" |
    sed -E '\#^/var(/lib(/kubelab|/shared-volumes)?)?$#d')

  # tar runs in a temporary container, which has the node's new volumes. A pipeline only fails with its last
  # command, so the first one reports a failure through descriptor 3.
  echo "$paths" | while IFS= read -r path; do
    [ -z "$path" ] || [ -z "$({
      { docker cp "$container:$path" - </dev/null || echo failed >&3; } |
        "$@" run --rm --no-deps -T --entrypoint tar "$node" -C "${path%/*}/" --numeric-owner -xpf - >&2 || echo failed
    } 3>&1)" ] || fail "$path of $node was not copied: fix the error above, and run this again before \"$* up\""
  done
  echo "$node: copied"

  echo "$changes" | sed -n 's/^A //p' | grep -Ev "^($own|/($kept))(/|\$)" | sort |
    awk -v node="$node" 'last == "" || index($0, last "/") != 1 { last = $0; print node ": not kept: " $0 }'
done
echo "Use \"$* cp\" to save any file that is listed as not kept. Then run \"$* up --build\"."
