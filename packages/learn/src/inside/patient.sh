# Wraps kubectl so that commands that need a running pod wait for it. --verify needs this, because it runs
# code blocks faster than a reader would.
# shellcheck shell=bash
kubectl() {
  [[ " $* " =~ \ (exec|logs|cp|wait)\  ]] || { command kubectl "$@"; return; }
  local early='pods "[^"]+" not found|does not have a host assigned|container not found|is waiting to start: (ContainerCreating|PodInit)'
  local until=$((SECONDS + 20)) said code
  while true; do
    code=0
    { said=$(command kubectl "$@" 2>&1 >&3 3>&-) || code=$?; } 3>&1
    ((code != 0 && SECONDS < until)) && [[ $said =~ $early && $said != *'command terminated'* ]] || break
    sleep 1
  done
  [ -z "$said" ] || printf '%s\n' "$said" >&2
  return $code
}

k() { kubectl "$@"; }
