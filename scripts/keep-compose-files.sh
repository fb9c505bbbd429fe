#!/bin/sh
# Copies the files of Compose nodes from kubelab 0.5.0 or earlier into the volumes that docker-compose.yml now
# gives them. Run it before "docker compose up" replaces the containers. It stops the lab, and changes no
# container. If it is repeated, it replaces its earlier copies.
# Usage: sh scripts/keep-compose-files.sh [COMPOSE COMMAND]      The default is: docker compose
set -eu
[ $# -gt 0 ] || set -- docker compose
fail() { echo "error: $*" >&2; exit 1; }

# The paths that Docker and kubelab write themselves.
own='/kubelab/\.cache|/etc/(kubelab|machine-id|docker|crictl\.yaml|nerdctl)|/opt/containerd|/run'

# Prints the folders that were created after the time in its first argument.
newer='const [time, ...folders] = process.argv.slice(1);
for (const each of folders)
  if (fs.statSync(`/${each}`, { throwIfNoEntry: false })?.birthtimeMs > Date.parse(time)) console.log(each)'

# Prints the volumes that this script has created for the node. A volume that is older than the container is
# not among them, because it may hold the only copy of an earlier container's files.
list_copies() {
  project=$(docker inspect --format '{{index .Config.Labels "com.docker.compose.project"}}' "$container")
  created=$(docker inspect --format '{{.Created}}' "$container")
  # shellcheck disable=SC2086 # a list of words
  found=$("$@" run --rm --no-deps -T --entrypoint node "$node" -e "$newer" "$created" $folders </dev/null) || exit
  for each in $(echo "$found" | tr / _); do
    docker volume ls --quiet --filter "label=com.docker.compose.project=$project" \
      --filter "label=com.docker.compose.volume=${node}_$each"
  done
}
remove_copies() {
  for copy in $copies; do
    case $mounts in *" $copy "*) ;; *) docker volume rm --force "$copy" >/dev/null ;; esac
  done
}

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
  folders=$(echo "$volumes" | sed -n "s/^${node}_//p" | tr _ /)
  kept=$(echo "$folders" | paste -s -d '|' -)
  changes=$(docker diff "$container")
  paths=$(echo "$changes" | sed -En "s#^[AC] (/($kept|var(/lib)?/[^/]+))\$#\\1#p" |
    sed -E '\#^/var(/lib(/kubelab|/shared-volumes)?)?$#d')

  # The volumes may have files from an earlier run that the node has deleted since.
  copies=$(list_copies "$@")
  remove_copies

  # tar runs in a temporary container, which has the node's new volumes. A pipeline only fails with its last
  # command, so the first one reports a failure through descriptor 3.
  echo "$paths" | while IFS= read -r path; do
    [ -z "$path" ] || [ -z "$({
      { docker cp "$container:$path" - </dev/null || echo failed >&3; } |
        "$@" run --rm --no-deps -T --entrypoint tar "$node" -C "${path%/*}/" --numeric-owner -xpf - >&2 || echo failed
    } 3>&1)" ] || {
      remove_copies
      fail "$path of $node was not copied: fix the error above, and run this again before \"$* up\""
    }
  done
  echo "$node: copied"

  echo "$changes" | sed -n 's/^A //p' | grep -Ev "^($own|/($kept))(/|\$)" | sort |
    awk -v node="$node" 'last == "" || index($0, last "/") != 1 { last = $0; print node ": not kept: " $0 }'
done
echo "Use \"$* cp\" to save any file that is listed as not kept. Then run \"$* up --build\"."
