#!/bin/bash
# Runs a lesson's script from stdin. Usage: run.sh verify|background|foreground|solution|block SECONDS
export KUBELAB_LESSON=1
script=$(mktemp "/run/lesson/runs/$1.XXXXXX")
cat >"$script"
exec </dev/null

# Foreground, solution and block scripts behave as if they were typed in the terminal: later scripts and new
# terminals inherit their variables, aliases and working directory.
typed='shopt -s expand_aliases
_own=$(compgen -v)
_keep() {
  set +eux
  export -n SHLVL
  export -p
  compgen -v | grep -vxF "$_own" | grep -vE "^(_|BASH|FUNCNAME$|PIPESTATUS$)" | while IFS= read -r _name; do declare -p "$_name"; done
  alias
  printf "cd %q\n" "$PWD"
}
[ ! -f /run/lesson/runs/session ] || . /run/lesson/runs/session
trap "_keep >/run/lesson/runs/session 2>/dev/null" EXIT
. "$0"'

# Output goes to a file, so that background processes can keep writing after the process that reads this
# script's output has exited.
case $1 in
  verify) timeout -k 2 "$2" bash "$script" >"$script.out" 2>"$script.err" ;;
  background) bash "$script" >"$script.out" 2>&1 ;;
  foreground) timeout -k 2 "$2" bash -c "$typed" "$script" 2>&1 ;;
  solution) timeout -k 2 "$2" bash -c "$typed" "$script" >"$script.out" 2>&1 ;;
  block) timeout -k 2 "$2" bash -c ". ${0%/*}/patient.sh; $typed" "$script" >"$script.out" 2>&1 ;;
esac
code=$?
[ ! -s "$script.out" ] || tail -c 16384 "$script.out"
[ ! -s "$script.err" ] || tail -c 16384 "$script.err" >&2
[ "$1" != verify ] || rm -f "$script" "$script.out" "$script.err"
exit $code
