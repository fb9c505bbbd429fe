#!/bin/sh
# A wget wrapper for a BusyBox that was built without FEATURE_WGET_TIMEOUT. It implements the option -T
# SECONDS itself: it removes the option from the arguments, and stops wget when wget has transferred nothing
# for that long.
seconds=0 expects=
for word; do
  shift
  case $expects,$word in
    seconds,*) seconds=$word expects=; continue ;;
    value,*) expects= ;;
    rest,*) ;;
    ,--) expects=rest ;;
    ,--timeout) expects=seconds; continue ;;
    ,--timeout=*) seconds=${word#*=}; continue ;;
    ,--header | ,--post-data | ,--post-file | ,--user-agent | ,--output-document | ,--output-file | ,--directory-prefix) expects=value ;;
    ,--*) ;;
    ,-*)
      # Switches may precede an option that has a value, as in -qT5 or -qO-.
      switches=${word%%[!cqS-]*}
      option=${word#"$switches"}
      case $option in
        T*)
          [ "$option" = T ] && expects=seconds || seconds=${option#T}
          [ "$switches" != - ] || continue
          word=$switches ;;
        [OoPYUt]) expects=value ;;
      esac ;;
  esac
  set -- "$@" "$word"
done
case $expects,$seconds in
  seconds,* | *, | *,*[!0-9]*) echo "wget: -T needs a number of seconds" >&2; exit 1 ;;
esac
[ "$seconds" -gt 0 ] || exec /bin/busybox wget "$@"

/bin/busybox wget "$@" &
pid=$!
trap 'kill $pid; echo "wget: download timed out" >&2; exit 1' ALRM
trap 'kill $pid; exit 130' INT
trap 'kill $pid; exit 143' HUP TERM
(
  idle=0
  while [ $idle -lt "$seconds" ]; do
    before=$(cat /proc/$pid/io)
    sleep 1
    kill -0 $pid || exit
    [ "$before" = "$(cat /proc/$pid/io)" ] && idle=$((idle + 1)) || idle=0
  done
  kill -ALRM $$
) >/dev/null 2>&1 &
watchdog=$!
wait $pid
code=$?
kill $watchdog 2>/dev/null
exit $code
