#!/bin/sh
# Opens, resizes or hangs up the terminal of a lesson's shell. Usage: terminal.sh ID open [COMMAND] | size
# COLUMNS ROWS | end
export note="/run/lesson-terminal-$1" kit="${0%/*}" line="$3"
case $2 in
  open)
    script -qefc 'stty cols 80 rows 24; echo "$$ $(tty)" >"$note"
      [ -n "$line" ] && set -- env KUBELAB_LESSON=1 bash -c "$line" || set -- bash --rcfile /run/lesson/kit/bashrc.sh
      exec env -u note -u kit -u line sh "$kit/enter.sh" "$@"' /dev/null
    code=$?
    rm -f "$note"
    exit $code ;;
  size)
    for _ in 1 2 3 4 5 6 7 8 9 10; do [ -s "$note" ] || sleep 0.3; done
    read -r _ device <"$note" && stty -F "$device" cols "$3" rows "$4" ;;
  end) read -r pid _ <"$note" && kill -HUP "$pid" ;;
esac
