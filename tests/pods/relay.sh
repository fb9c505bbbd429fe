#!/bin/sh
# A CGI program that connects the test to the generated containers, through a folder on the node. This is much
# cheaper than exec, and a pod's journal outlives the pod. The path is /VERB,POD[,ARGUMENT…].
printf 'Content-Type: text/plain\r\n\r\n'
case ${PATH_INFO#/} in *[!a-z0-9,:-]*) exit 1 ;; esac
IFS=,
# shellcheck disable=SC2086 # a list of words
set -- ${PATH_INFO#/}
unset IFS
verb=$1 folder=/node/$2
shift 2

case $verb in
  prepare)
    mkdir -p "$folder/cgi-bin" "$folder/volume-0" "$folder/volume-1" "$folder/volume-2" && cd "$folder" || exit 1
    cp /www/cgi-bin/container.sh .
    cp /www/cgi-bin/hook.sh cgi-bin/
    ln -s /state state
    umask 0
    : >journal
    for name; do mkfifo "$name.in" "$name.out"; done
    ;;
  send) timeout 25 sh -c 'name=$1; shift; printf "\n%s\n" "$*" >"$0/$name.in"; exec cat "$0/$name.out"' "$folder" "$@" ;;
  journal) cat "$folder/journal" ;;
esac
